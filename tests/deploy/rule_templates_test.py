#!/usr/bin/env -S python3 -B
"""`etcd-warden rules` and the chart reject invalid template syntax; promtool checks functions."""

import json
import tempfile
import unittest
from pathlib import Path

from support import BINARY, load, load_all, one, run, template, values

VALID = (
    "{{ $labels.member }} of {{$externalLabels.site}}: {{ $value | humanize1024 }}",
    '{{- printf "%.1f }} $nope \\" upper" .Value -}} {{ `{{` }} {{ \'"\' }}',
    "{{ if gt $value -1.5e+3 }}a{{ else if not (eq $value .5) }}b{{ else }}c{{ end }}",
    '{{ range $i, $s := query "up" }}{{ $i }} {{ $s | label "job" }} {{ $.Value }}{{ end }}',
    '{{ $n := 1 }}{{ with query "up" }}{{ $n = (. | first).Value }}{{ end }}{{ $n }}',
    '{{ define "name" }}{{ . }}{{ end }}{{ template "name" $labels.member }}',
    "{{ printf \"a\\nb %c\" 'x' | toUpper }} {{ $n:=humanize 1 }}{{ if and true $n }}{{end}}",
    "{{/* it's a }} comment */}} costs $5 }} größer {",
)
INVALID = (
    "{{ $label.member }}",
    "{{ $labels.member } is down",
    "{{ $labels.member",
    "{{ $labels.team-name }}",
    "{{ printf '%.1f' $value }}",
    '{{ printf "%.1f $value }}',
    "{{ humanize ($value }}",
    "{{ if $value }}down",
    "up{{ else }}down",
    "down{{ end }}",
    "{{ with $n := 1 }}{{ end }}{{ $n }}",
    "{{ }}",
)
UNKNOWN_FUNCTIONS = ("{{ $value | humanise }}", "{{ $labels.member|upper }}", "{{labels.member}}")


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, document):
        path = self.directory / "input.yaml"
        path.write_text(json.dumps(document))
        return path

    def assert_finds_typos(self, apply):
        """`apply` takes the settings of one alert, and returns the finished process."""
        done = apply({"annotations": {f"text_{i}": text for i, text in enumerate(VALID)}})
        self.assertEqual(0, done.returncode, done.stderr)
        cases = [("annotations", text) for text in INVALID] + [("labels", INVALID[0])]
        for section, text in cases:
            with self.subTest(text, section=section):
                done = apply({section: {"mistyped": text}})
                self.assertNotEqual(0, done.returncode)
                self.assertIn("mistyped", done.stderr)

    def assert_promtool_checks_functions(self, generate):
        """`generate` takes the settings of one alert, and returns the rules."""
        for text in (VALID[0], *UNKNOWN_FUNCTIONS):
            with self.subTest(text):
                rules = generate({"annotations": {"text": text}})
                done = run("promtool", "check", "rules", "/dev/stdin", text=rules)
                is_unknown = text in UNKNOWN_FUNCTIONS
                self.assertEqual(is_unknown, done.returncode != 0, done.stderr)
                self.assertEqual(is_unknown, "not defined" in done.stderr, done.stderr)


class Command(Case):
    def test_prometheus_agrees_with_the_examples(self):
        def check(settings):
            group = {"name": "test", "rules": [{"alert": "Test", "expr": "up"} | settings]}
            return run("promtool", "check", "rules", self.write({"groups": [group]}))

        self.assert_finds_typos(check)

    def test_a_typo_leaves_the_working_files(self):
        def generate(settings):
            overrides = self.write({"alerts": {"EtcdQuorumLost": settings}})
            return run(BINARY, "rules", "--overrides", overrides, "--directory", self.directory)

        self.assert_finds_typos(generate)
        done = run("promtool", "check", "rules", self.directory / "etcd-warden.rules.yml")
        self.assertEqual(0, done.returncode, done.stderr)

    def test_function_names_are_left_to_promtool(self):
        def generate(settings):
            overrides = self.write({"alerts": {"EtcdQuorumLost": settings}})
            done = run(BINARY, "rules", "--overrides", overrides)
            self.assertEqual(0, done.returncode, done.stderr)
            return done.stdout

        self.assert_promtool_checks_functions(generate)


class Chart(Case):
    def render(self, settings):
        document = load(values("default").read_text())
        document["prometheusRule"] = {"enabled": True, "alerts": {"EtcdQuorumLost": settings}}
        return template(self.write(document))

    def test_a_typo_is_not_rendered(self):
        self.assert_finds_typos(self.render)

    def test_function_names_are_left_to_promtool(self):
        def generate(settings):
            done = self.render(settings)
            self.assertEqual(0, done.returncode, done.stderr)
            return json.dumps(one(load_all(done.stdout), "PrometheusRule")["spec"])

        self.assert_promtool_checks_functions(generate)


if __name__ == "__main__":
    unittest.main()
