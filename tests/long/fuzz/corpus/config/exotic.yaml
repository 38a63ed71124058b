%YAML 1.2
--- !!map
? [a]
: |
  text
...
---
b
