"""Changes of settings, certificates, binaries and units. See README.md."""
