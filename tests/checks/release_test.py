#!/usr/bin/env -S python3 -B
"""The release gate without its labs: resumption, seeds, exit codes and the parts' command lines."""

import io
import os
import re
import runpy
import signal
import subprocess
import sys
import tempfile
import unittest
from argparse import Namespace
from contextlib import redirect_stdout
from dataclasses import replace
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.append(str(ROOT / "tests"))

from deploy.workloads.command import choose_disasters
from release_parts import FORMER_PARTS, IDLE, NATIVE, STATIC, Part, list_parts

RELEASE = runpy.run_path(str(HERE / "release"))
ALL = "artefacts first second"


def list_toy_parts(seed: int) -> list[Part]:
    """Each part sources a file. As in a real build, the binary contains the commit."""
    build = f"mkdir -p {NATIVE} $(dirname {STATIC}); git rev-parse HEAD >{STATIC}"
    parts = [
        Part("artefacts", "", (". ./product", build), uses_artefacts=False),
        Part("first", "", (". tests/first",), ("tests/first",), incomplete="no network"),
        Part("second", "", (f": {seed}", ". tests/second"), ("tests/second",)),
    ]
    return [
        replace(it, commands=(f"echo {it.name} >>build/started", *it.commands, "true"))
        for it in parts
    ]


class GateTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.store = self.root / RELEASE["STORE"]
        self.store.mkdir(parents=True)
        (self.root / "tests").mkdir()
        (self.root / ".gitignore").write_text("/build\n")
        subprocess.run(["git", "init", "--quiet", self.root], check=True)
        self.commit(dict.fromkeys(("product", "tests/first", "tests/second", "tests/lab"), ""))

    def commit(self, files: dict[str, str]) -> None:
        for path, text in files.items():
            (self.root / path).write_text(text)
        script = "git add . && git -c user.name=test -c user.email=test@example.com commit -qm x"
        subprocess.run(script, shell=True, cwd=self.root, check=True)

    def play(self, only: str = "", seed: int | None = None, make=list_toy_parts) -> tuple[int, str]:
        """Returns the exit code, and the names of the parts that were started."""
        started = self.root / "build/started"
        started.write_text("")
        with redirect_stdout(io.StringIO()) as output:
            code = RELEASE["Gate"](self.root, make, seed).run(only.split())
        self.output = output.getvalue()
        self.seed = int(re.match(r"Seed: (\d+)\n", self.output)[1])
        return code, " ".join(started.read_text().split())

    def test_a_fixed_test_repeats_only_its_part_with_the_same_seed(self) -> None:
        self.commit({"tests/first": "false"})
        self.assertEqual((1, ALL), self.play(seed=7))
        self.assertRegex(self.output, r"\| first \| FAILED \| \w+ \| \d+:\d\d \|")
        self.commit({"tests/first": "true"})
        self.assertEqual((0, "first"), self.play())
        self.assertEqual((0, ""), self.play())
        self.assertEqual(7, self.seed)
        self.assertEqual((0, "second"), self.play(seed=8))

    def test_shared_files_repeat_every_test_and_the_product_also_the_build(self) -> None:
        self.play(seed=10**6)  # above all random seeds
        self.commit({"tests/new-file": ""})
        self.assertEqual((0, "first second"), self.play())
        self.commit({"product": "true"})
        self.assertEqual((0, ALL), self.play())
        self.assertLess(self.seed, 10**6)

    def test_the_seed_stays_until_the_product_has_passed_with_it(self) -> None:
        self.commit({"tests/second": "test -s product"})
        self.assertEqual((1, ALL), self.play(seed=10**6))
        self.commit({"product": "true"})
        self.assertEqual((0, ALL), self.play())
        self.assertEqual(10**6, self.seed)

    def test_results_do_not_count_for_another_binary(self) -> None:
        self.play(seed=1)
        self.commit({"tests/first": "true"})
        (self.root / STATIC).write_text("replaced")
        self.assertEqual((3, ""), self.play("second"))
        self.assertEqual((0, ALL), self.play())

    def test_a_part_is_repeated_if_its_output_is_gone(self) -> None:
        commands = ("echo third >>build/started", "echo sums >build/made")
        extra = Part("third", "", commands, output="build/made")

        def make(seed: int) -> list[Part]:
            return [*list_toy_parts(seed), extra]

        self.play(make=make)
        self.assertEqual((0, ""), self.play(make=make))
        (self.root / "build/made").unlink()
        self.assertEqual((0, "third"), self.play(make=make))

    def test_nothing_is_tested_after_a_failed_build(self) -> None:
        self.play()
        self.commit({"product": "false"})
        self.assertEqual((1, "artefacts"), self.play())
        self.assertIn("| first | not run |", self.output)

    def test_only_a_complete_run_exits_with_0(self) -> None:
        self.assertEqual((3, "artefacts first"), self.play("artefacts first"))
        self.commit({"tests/first": "exit 3"})
        self.assertEqual((3, "first second"), self.play())
        self.assertIn("| first | incomplete: no network |", self.output)
        self.commit({"tests/second": "exit 3"})
        self.assertEqual((1, "first second"), self.play())

    def test_a_part_that_the_host_cannot_run_is_reported(self) -> None:
        RELEASE["REQUIREMENTS"]["moon"] = (False, "a moon")
        extra = Part("third", "", ("true",), needs=("moon",))
        self.assertEqual((3, ALL), self.play(make=lambda seed: [*list_toy_parts(seed), extra]))
        self.assertIn("| third | not run: needs a moon |", self.output)

    def test_a_retry_is_reported_and_keeps_the_log_of_the_failure(self) -> None:
        self.commit({"tests/first": "test -e build/lucky || { touch build/lucky; exit 1; }"})
        self.assertEqual((1, ALL), self.play())
        self.assertEqual((0, "first"), self.play())
        self.assertIn("| first | passed on attempt 2 |", self.output)
        self.assertIn("exit 1", (self.store / "first.1.log").read_text())

    def test_an_interrupted_run_continues_with_the_interrupted_part(self) -> None:
        self.commit({"tests/first": "mkdir build/once || exit 0; kill -INT $PPID; exec sleep 60"})
        with self.assertRaises(KeyboardInterrupt):
            self.play()
        self.assertEqual((0, "first second"), self.play())

    def test_a_part_that_hangs_fails(self) -> None:
        part = Part("hangs", "", ("exec sleep 600",))
        job = RELEASE["Job"](part, self.root, self.store / "log", 0)
        self.assertEqual("FAILED", job.poll())

    def test_lanes_run_side_by_side_and_other_parts_alone(self) -> None:
        def make(seed: int) -> list[Part]:
            def meet(name: str, other: str, lane: str) -> Part:
                wait = f"timeout 60 sh -c 'until test -e build/{other}; do sleep 0.05; done'"
                commands = (f"touch build/{name}", wait, "sleep 0.2", f"touch build/{name}.done")
                return Part(name, "", commands, lane=lane)

            return [
                list_toy_parts(seed)[0],
                meet("a1", "b1", "a"),
                Part("a2", "", ("test -e build/a1.done", "touch build/a2"), lane="a"),
                meet("b1", "a2", "b"),
                Part("alone", "", ("test -e build/b1.done", "sleep 0.2", "touch build/alone")),
                Part("c1", "", ("test -e build/alone",), lane="c"),
            ]

        self.assertEqual(0, self.play(make=make)[0], self.output)

    def test_no_part_waits_for_the_idle_lane(self) -> None:
        wait = "timeout 60 sh -c 'until test -e build/last; do sleep 0.05; done'"
        parts = [
            Part("waits", "", (f"test -e {STATIC}", wait), lane=IDLE),
            Part("last", "", ("touch build/last", "sleep 0.5", "touch build/last.done")),
            Part("follows", "", ("test -e build/last.done",), lane=IDLE, after="last"),
        ]
        code, _ = self.play(make=lambda seed: [*list_toy_parts(seed), *parts])
        self.assertEqual(0, code, self.output)

    def test_the_artefacts_are_not_checked_while_they_are_being_replaced(self) -> None:
        parts = {part.name: part for part in list_parts(0)}
        self.assertIsNone(RELEASE["find_startable"]([parts["systems"]], [parts["cross-build"]]))

    def test_uncommitted_changes_get_no_result(self) -> None:
        self.commit({"tests/first": "mkdir build/once || exit 0; touch edited"})
        for _ in ("during the run", "before the run"):
            with self.assertRaisesRegex(RELEASE["CloneError"], "commit them"):
                self.play()
        (self.root / "edited").unlink()
        self.assertEqual((0, "first second"), self.play())

    def test_damaged_results_do_not_count(self) -> None:
        self.play()
        (self.store / "results.json").write_text('{"seed": 1, "results": {"first": ')
        self.assertEqual((0, ALL), self.play())


class RotationTest(unittest.TestCase):
    def test_consecutive_seeds_take_each_subject_through_its_versions(self) -> None:
        choose_left_out = runpy.run_path(str(HERE / "rotate"))["choose_left_out"]
        always = {"integration.copies_s3", "integration.age_3_4"}
        always |= {"integration.restore_matrix_3_4", "integration.restore_matrix_3_5_9"}
        members = {f"integration.members_3_{each}" for each in ("5", "5_19", "7")}
        incidents = {"incidents.3_4", "incidents.3_7"}
        names = always | members | incidents
        runs = [names - set(choose_left_out(list(names), seed)) for seed in (41, 42, 43)]
        for run in runs:
            self.assertLessEqual(always, run)
            self.assertEqual((1, 1), (len(run & members), len(run & incidents)))
        self.assertEqual(names, set().union(*runs))

    def test_the_seeds_reach_every_disaster_and_both_engines(self) -> None:
        def choose(sample: int | None, seed: int, usual: str = "abcdef") -> list[str]:
            return choose_disasters(Namespace(disaster=None, sample=sample, seed=seed), "x", usual)

        self.assertEqual((list("abcdef"), ["a"]), (choose(None, 1), choose(2, 1, "a")))
        self.assertEqual((2, choose(2, 1)), (len(set(choose(2, 1))), choose(2, 1)))
        self.assertEqual(set("abcdef"), {each for seed in range(30) for each in choose(2, seed)})
        plans = str([list_parts(seed) for seed in (4, 5, 6)])
        self.assertCountEqual(["docker", "podman"], re.findall(r"--engine (\w+)", plans))
        for lab in ("--only-recover", "single-node", "objects", "accidents", "statefulset --"):
            self.assertRegex(plans, rf"tests/run (kubernetes )?{lab}(?!build-only)")


class PartsTest(unittest.TestCase):
    """cmake_test.py checks which tests the parts' arguments for ctest select."""

    def parse(self, command: str) -> subprocess.CompletedProcess[str]:
        """Takes the command through tests/run and up to the end of its program's parser."""
        # The labs only check that the binary exists. tests/run does not parse what follows `--`.
        words = command.replace(STATIC, sys.executable).partition(" -- ")[0]
        variables = {"PYTHONPATH": str(HERE / "parse_only"), "WARDEN_BINARY": sys.executable}
        return subprocess.run(
            ["bash", "-c", f"{words} --help"],
            cwd=ROOT,
            env=os.environ | variables,
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )

    def test_each_program_accepts_its_arguments(self) -> None:
        parts = [part for seed in (999_997, 999_998, 999_999) for part in list_parts(seed)]
        # The seeds differ only in what rotates, so one command of each form is enough.
        forms = {re.sub(r"\d{6,}", "", each): each for it in parts for each in it.commands}
        commands = [*forms.values(), *(each for it in FORMER_PARTS for each in it.commands)]
        for command in filter(re.compile(r"(\w+=\S+ )*(tests|deploy)/").match, commands):
            with self.subTest(command):
                done = self.parse(command)
                if done.stderr.startswith("only root can "):
                    self.skipTest(done.stderr.strip())
                self.assertEqual(0, done.returncode, done.stderr)

    def test_a_wrong_argument_would_be_noticed(self) -> None:
        for command in ("tests/run --timelines --stories 3", "tests/run --full --rotate x"):
            self.assertEqual(2, self.parse(command).returncode, command)
        self.assertEqual("accepted\n", self.parse("tests/run --release --only tsan").stdout)

    def test_a_part_lists_the_other_labs_that_it_imports(self) -> None:
        sources = {str(file.relative_to(ROOT)): file for file in ROOT.glob("tests/**/*.py")}
        del sources["tests/checks/release_test.py"]  # its result says nothing about the product
        for part in filter(lambda each: each.files, list_parts(0)):
            own = re.compile("|".join(part.files))
            text = "".join(sources[path].read_text() for path in filter(own.match, sources))
            for lab in set(re.findall(r"^from (long|deploy)\.(\w+)", text, re.MULTILINE)):
                self.assertRegex("tests/{}/{}/".format(*lab), own, part.name)


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.default_int_handler)  # background jobs ignore it
    unittest.main()
