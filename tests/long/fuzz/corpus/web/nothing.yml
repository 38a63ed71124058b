# nothing
---
~
