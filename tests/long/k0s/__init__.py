"""Three real k0s controllers under systemd. See README.md."""
