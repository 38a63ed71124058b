"""A laboratory on loopback: real etcd, Prometheus, Alertmanager and etcd-warden, started and ended.

The quickstart is built from it, and tests/lab extends it for the tests. Nothing here needs more
than Python's standard library and the Debian packages that deploy/dependencies provides.
"""
