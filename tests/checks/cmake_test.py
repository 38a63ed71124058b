#!/usr/bin/env -S python3 -B
"""What a plain `cmake -B build` configures, and what it says when something is missing."""

import json
import os
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

from release_parts import list_parts

ROOT = Path(__file__).resolve().parents[2]


class PlainCMake(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.build = self.scratch / "build"

    def configure(self, *flags: str, source: Path = ROOT, code: int = 0) -> str:
        command = ["cmake", "-S", source, "-B", self.build, *flags]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(code, done.returncode, done.stderr)
        self.assertEqual(code, done.stderr.count("CMake Error"), done.stderr)
        return " ".join(done.stderr.split())

    def registered(self, *flags: str) -> list[str]:
        self.configure(*flags)
        return self.select()

    def select(self, *arguments: str) -> list[str]:
        listed = subprocess.check_output(["ctest", "--show-only", *arguments], cwd=self.build)
        return re.findall(r"Test +#\d+: (\S+)", listed.decode())

    def assert_the_release_gate_has_each_test_once(self, names: list[str]) -> None:
        # The gate runs these labs itself.
        selected = ["sabotage_smoke", "simulation.all_seeds", "timelines_smoke"]
        for command in (each for part in list_parts(1) for each in part.commands):
            if arguments := command.partition(" -- ")[2]:
                found = self.select(*shlex.split(arguments))
                self.assertTrue(found, command)
                selected += found
        self.assertCountEqual(names, selected)

    def test_the_default_is_an_optimized_unity_build_with_the_default_tier(self) -> None:
        default = self.registered()
        units = json.loads((self.build / "compile_commands.json").read_text())
        [command] = [unit["command"] for unit in units if "warden_bbolt.dir/Unity" in unit["file"]]
        self.assertIn(" -O2 ", command)
        self.assertNotIn("-Werror", command)
        self.assertIn("integration.recover", default)
        self.assertNotIn("alerts.rules", default)

        others = self.registered("-DWARDEN_TIERS=ci;full")
        self.assertCountEqual(default + others, self.registered("-DWARDEN_TIERS=default;ci;full"))
        self.assert_the_release_gate_has_each_test_once(default + others)

    def test_one_message_has_the_packages_of_all_missing_libraries(self) -> None:
        hidden = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("yaml-cpp", "GTest")]
        message = self.configure(*hidden, code=1)
        self.assertIn("apt-get install libyaml-cpp-dev libgtest-dev", message)

    def test_a_missing_or_altered_civetweb_is_refused(self) -> None:
        # A project of its own, which has no source from deploy/dependencies.
        (self.scratch / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(probe NONE)\n"
            f'include("{ROOT}/cmake/civetweb.cmake")\n'
        )
        (self.scratch / "altered").write_text("not civetweb")
        for flag, cause in (
            (f"URL={self.scratch.as_uri()}/altered", "has SHA-256"),
            (f"URL={self.scratch.as_uri()}/missing", "Could not download"),
            (f"DIR={self.scratch}", "has no src/civetweb.c"),
        ):
            message = self.configure(f"-DWARDEN_CIVETWEB_{flag}", source=self.scratch, code=1)
            self.assertIn(cause, message)
            self.assertIn("WARDEN_CIVETWEB_DIR", message)

    def test_a_build_survives_the_upgrade_of_a_precompiled_system_header(self) -> None:
        module = self.scratch / "exporter"
        module.mkdir()
        (self.scratch / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(probe CXX)\n"
            f'include("{ROOT}/cmake/precompiled.cmake")\nadd_subdirectory(exporter)\n'
        )
        (module / "CMakeLists.txt").write_text(
            "add_library(module source.cc)\ntarget_precompile_headers(module PRIVATE library.h)\n"
        )
        for version in (1, 20):
            (module / "library.h").write_text(f"#define VERSION {version}\n")
            os.utime(module / "library.h", (version, version))  # dpkg keeps the package's times
            (module / "source.cc").write_text(f'static_assert(VERSION == {version}, "");\n')
            self.configure("-GNinja", "-DCMAKE_CXX_COMPILER=clang++", source=self.scratch)
            subprocess.run(["cmake", "--build", self.build], check=True)


if __name__ == "__main__":
    unittest.main()
