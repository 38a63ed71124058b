"""What an operator can do during an incident with only the binary."""
