#!/usr/bin/env -S python3 -B
"""Which of the node's paths the chart mounts for `files seal`."""

import json
import unittest

from support import pod_specs, rendered, tool, values

USUAL_MOUNTS = {"/etc/kubernetes", "/var/lib/kubelet"}


def setUpModule() -> None:
    tool("helm")


def list_added_mounts(*paths: str) -> set[str]:
    objects = rendered(
        values("default"),
        "controlPlaneFiles.enabled=true,controlPlaneFiles.ageRecipients={age1example}",
        f"controlPlaneFiles.paths={{{','.join(paths)}}}",
    )
    [spec] = pod_specs(objects)
    [container] = [each for each in spec["containers"] if each["name"] == "seal-files"]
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
        paths = ("/etc/kubernetes/a.yaml", "/etc/kubernetes/enc/b.key", "/var/lib/kubelet/c.yaml")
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


if __name__ == "__main__":
    unittest.main()
