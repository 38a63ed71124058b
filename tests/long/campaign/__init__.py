"""Random faults against a real installation of etcd-warden. README.md explains the parts."""
