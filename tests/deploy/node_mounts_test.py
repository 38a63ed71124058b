#!/usr/bin/env -S python3 -B
"""Which of the node's paths the chart mounts, and whether `files seal` can work with them."""

import json
import os
import re
import shlex
import shutil
import tarfile
import tempfile
import unittest
from pathlib import Path

from support import BINARY, ROOT, Object, one, pod_specs, rendered, run, template, tool, values

KUBELET = "/var/lib/kubelet"
KUBELET_MOUNTS = {f"{KUBELET}/{name}" for name in ("config.yaml", "kubeadm-flags.env", "pki")}
USUAL_MOUNTS = {"/etc/kubernetes", *KUBELET_MOUNTS}
ENDPOINT = "unix:///run/crio/crio.sock"
# What a kubeadm node needs, with the contents that matter.
NODE_FILES = {
    "/etc/kubernetes/pki/ca.key": "key",
    "/etc/kubernetes/kubelet.conf": f"client-key: {KUBELET}/pki/kubelet-client.pem",
    f"{KUBELET}/config.yaml": f"containerRuntimeEndpoint: {ENDPOINT}\n",
    f"{KUBELET}/instance-config.yaml": f'containerRuntimeEndpoint: "{ENDPOINT}"\n',
    f"{KUBELET}/kubeadm-flags.env": 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.11"',
    f"{KUBELET}/pki/kubelet-client.pem": "certificate",
}
OTHER_PODS_FILES = (
    f"{KUBELET}/pods/1/volumes/kubernetes.io~secret/db/private",
    f"{KUBELET}/plugins/kubernetes.io/csi/driver/1/globalmount/private",
)


def setUpModule() -> None:
    tool("helm")


def list_settings(*paths: str, recipient: str = "age1example") -> list[str]:
    settings = [f"controlPlaneFiles.enabled=true,controlPlaneFiles.ageRecipients={{{recipient}}}"]
    return settings + ([f"controlPlaneFiles.paths={{{','.join(paths)}}}"] if paths else [])


def find_sealer(spec: Object) -> Object:
    [container] = [each for each in spec["containers"] if each["name"] == "seal-files"]
    return container


def list_added_mounts(*paths: str) -> set[str]:
    [spec] = pod_specs(rendered(values("default"), *list_settings(*paths)))
    container = find_sealer(spec)
    sources = {each["name"]: each.get("hostPath", {}).get("path") for each in spec["volumes"]}
    mounts = [each for each in container["volumeMounts"] if each["name"].startswith("warden-files")]
    if not all(each["readOnly"] and sources[each["name"]] == each["mountPath"] for each in mounts):
        raise AssertionError(f"a mount is writable or in the wrong place: {json.dumps(mounts)}")
    mounted = [each["mountPath"] for each in mounts]
    if container["env"] != [{"name": "ETCD_WARDEN_MOUNTED_PATHS", "value": ":".join(mounted)}]:
        raise AssertionError(f"the container is misinformed of its mounts: {container['env']}")
    return set(mounted) ^ USUAL_MOUNTS


class SealedPaths(unittest.TestCase):
    def test_a_file_is_mounted_through_its_directory(self) -> None:
        paths = ("/etc/secrets/a.yaml", "/etc/secrets/b.key", "/srv/kms/c.json", "/opt/keys/")
        self.assertEqual({"/etc/secrets", "/srv/kms", "/opt/keys"}, list_added_mounts(*paths))

    def test_a_file_in_a_mounted_directory_gets_no_mount(self) -> None:
        paths = ("/etc/kubernetes/a.yaml", "/etc/kubernetes/enc/b.key", f"{KUBELET}/pki/c.conf")
        self.assertEqual(set(), list_added_mounts(*paths))

    def test_system_directories_are_not_exposed(self) -> None:
        directories = (
            "",
            "/etc",
            "/root",
            "/home/admin",
            "/var/lib",
            "/etc/ssl",
        )
        paths = {f"{each}/keys.yaml" for each in (*directories, "/etc/etcd-warden", "/usr/bin")}
        self.assertEqual(paths, list_added_mounts(*paths))

    def test_no_path_exposes_other_pods_volumes(self) -> None:
        files = {f"{KUBELET}/credential-provider.yaml", "/data/kubelet/config.yaml"}
        self.assertEqual(files, list_added_mounts(f"{KUBELET}/", *files))
        for path in ("/", "/var/lib/", f"{KUBELET}/pods/1", f"{KUBELET}/plugins"):
            refused = template(values("default"), list_settings(path))
            self.assertIn("other pods' volumes", refused.stderr)


@unittest.skipUnless(os.getuid() == 0, "only root can imitate a container's mounts")
class SealContainer(unittest.TestCase):
    def setUp(self) -> None:
        if not shutil.which("age") or run("unshare", "--mount", "true").returncode != 0:
            self.skipTest("only root can imitate a container's mounts, and it needs age")
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = self.top / "node"
        for path, text in (NODE_FILES | dict.fromkeys(OTHER_PODS_FILES, "")).items():
            self.write(path, text)
        # Hardened nodes give some keys to another user.
        os.chown(self.node / "etc/kubernetes/pki/ca.key", 4321, 4321)
        self.key = self.top / "files.key"
        run("age-keygen", "-o", self.key)
        recipient = run("age-keygen", "-y", self.key).stdout.strip()
        objects = rendered(values("default"), *list_settings(recipient=recipient))
        self.write(
            "/config/etcd-warden.yaml", one(objects, "ConfigMap")["data"]["etcd-warden.yaml"]
        )
        (self.node / "run/etcd-warden-files").mkdir(parents=True)
        [self.spec] = pod_specs(objects)

    def write(self, path: str, text: str) -> None:
        file = self.node / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o600)

    def run_in_container(self, *command: str | Path) -> str:
        """Runs a command with the mounts, variables and capabilities of seal-files."""
        container = find_sealer(self.spec)
        volumes = {each["name"]: each.get("hostPath", {}) for each in self.spec["volumes"]}
        steps = [f"mount -n -t tmpfs -o mode=755 image {top}" for top in ("/run", "/var/lib")]
        steps += ["mkdir /run/etc", "cp -a /etc/ld.so.cache /etc/passwd /etc/group /run/etc"]
        steps += ["mount -n --bind /run/etc /etc"]
        for mount in container["volumeMounts"]:
            source = self.node / volumes[mount["name"]].get("path", "config").lstrip("/")
            target = mount["mountPath"]
            steps.append(f"{'install -D /dev/null' if source.is_file() else 'mkdir -p'} {target}")
            mode = "ro" if mount.get("readOnly") else "rw"
            steps.append(f"mount -n --rbind -o {mode} {shlex.quote(str(source))} {target}")
        added = container["securityContext"]["capabilities"]["add"]
        capabilities = ",".join(["-all", *(f"+{name.lower()}" for name in added)])
        variables = [f"{each['name']}={each['value']}" for each in container["env"]]
        limited = ["env", *variables, "setpriv", f"--bounding-set={capabilities}", *command]
        steps.append(shlex.join(map(str, limited)))
        done = run("unshare", "--mount", "sh", "-ec", "\n".join(steps))
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def seal(self) -> dict[str, str]:
        self.run_in_container(BINARY, "files", "seal")
        [sealed] = (self.node / "run/etcd-warden-files").glob("*.tar.age")
        run("age", "--decrypt", "--identity", self.key, "--output", self.top / "files.tar", sealed)
        with tarfile.open(self.top / "files.tar") as archive:
            files = {f"/{each.name}": archive.extractfile(each) for each in archive}
            return {name: file.read().decode() for name, file in files.items() if file}

    def test_it_saves_all_of_the_nodes_files(self) -> None:
        self.assertEqual(NODE_FILES, self.seal())

    def test_an_older_kubeadm_gets_no_instance_configuration(self) -> None:
        self.write(f"{KUBELET}/config.yaml", 'containerRuntimeEndpoint: ""\n')
        self.assertEqual(set(NODE_FILES) - {f"{KUBELET}/instance-config.yaml"}, set(self.seal()))

    def test_it_sees_no_other_pods_data(self) -> None:
        visible = self.run_in_container("find", "/var/lib", "-type", "f").split()
        self.assertIn(f"{KUBELET}/config.yaml", visible)
        self.assertLessEqual(set(visible), set(NODE_FILES))
        # This one would open any file on the node's disk by its handle.
        self.assertNotIn("DAC_READ_SEARCH", json.dumps(self.spec))


class Talos(unittest.TestCase):
    def test_the_kubelet_checks_no_path_that_it_cannot_see(self) -> None:
        page = (ROOT / "docs/platforms/distributions.md").read_text()
        [documented] = re.findall(r"(?s)\n## Talos\n.*?```yaml\n(.*?)```", page)
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "talos.yaml"
        file.write_text(documented)
        [spec] = pod_specs(rendered(file, "web.open=true,image.repository=image"))
        paths = [each["hostPath"] for each in spec["volumes"] if "hostPath" in each]
        self.assertEqual([{"path": "/system/secrets/etcd"}], paths)


if __name__ == "__main__":
    unittest.main()
