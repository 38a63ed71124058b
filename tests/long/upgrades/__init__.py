"""Compares the verdict of `doctor --upgrade-to` with a real rolling upgrade."""
