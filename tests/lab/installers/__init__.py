"""The ways in which etcd gets onto a machine."""

from lab.installers.base import Installer
from lab.installers.pods import Kubeadm, OpenShift
from lab.installers.services import Archive, Autobase, Debian, Kubespray, RedHat
from lab.installers.supervised import K0s, K3s, Rke2

INSTALLERS: dict[str, Installer] = {
    each.name: each()
    for each in (Debian, RedHat, Archive, Kubespray, Autobase, Kubeadm, K3s, Rke2, K0s, OpenShift)
}
