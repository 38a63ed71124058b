"""haproxy and keepalived as static pods on each control plane node, in front of the API servers."""

import json
from pathlib import Path

from images import write_image

from lab import SERVERS
from lab.kubeadm import NETWORK
from lab.machine import Machine

VIRTUAL_ADDRESS = f"{NETWORK}.100"
ENDPOINT = f"{VIRTUAL_ADDRESS}:8443"
COMMANDS = {
    "haproxy": ["haproxy", "-db", "-f", "/etc/haproxy/haproxy.cfg"],
    "keepalived": ["keepalived", "--dont-fork", "--log-console", "--vrrp"],
}
HAPROXY = f"""\
global
  maxconn 400
defaults
  mode tcp
  timeout connect 10s
  timeout check 10s
  timeout client 1h
  timeout server 1h
listen apiservers
  bind :8443
  option httpchk GET /readyz
  default-server check check-ssl verify none inter 3s
  server first {NETWORK}.11:6443
  server second {NETWORK}.12:6443
  server third {NETWORK}.13:6443
"""
KEEPALIVED = f"""\
vrrp_instance apiservers {{
  interface eth0
  virtual_router_id 51
  advert_int 3
  nopreempt
  virtual_ipaddress {{
    {VIRTUAL_ADDRESS}
  }}
}}
"""


def write_images(state: Path) -> list[Path]:
    for name in COMMANDS:
        binary = SERVERS / "haproxy/usr/sbin" / name
        write_image(state / f"{name}.tar", _image(name), {name: binary}, homes={"run": 0})
    return [state / f"{name}.tar" for name in COMMANDS]


def install(node: Machine) -> None:
    _add_static_pod(node, "haproxy", "/etc/haproxy/haproxy.cfg", HAPROXY)
    _add_static_pod(node, "keepalived", "/etc/keepalived/keepalived.conf", KEEPALIVED)


def _image(name: str) -> str:
    return f"registry.example/{name}:debian"


def _add_static_pod(node: Machine, name: str, config_file: str, config: str) -> None:
    container = {
        "name": name,
        "image": _image(name),
        "command": COMMANDS[name],
        "securityContext": {"capabilities": {"add": ["NET_ADMIN", "NET_RAW"]}},
        "volumeMounts": [{"name": "config", "mountPath": config_file, "readOnly": True}],
    }
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": "kube-system"},
        "spec": {
            "hostNetwork": True,
            "containers": [container],
            "volumes": [{"name": "config", "hostPath": {"path": config_file, "type": "File"}}],
        },
    }
    node.write(config_file, config)
    node.write(f"/etc/kubernetes/manifests/{name}.yaml", json.dumps(pod))
