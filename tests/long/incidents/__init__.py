"""Real faults with the member and the cause that etcd-warden must name: see README.md."""
