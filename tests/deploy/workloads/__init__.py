"""Disasters of an etcd in containers and in a StatefulSet. tests/lab/README.md describes them."""
