"""Ways in which backup protection silently ends. See README.md."""
