"""Small changes to the alert rules, and whether a promtool test notices them.

The tests are sharp if every change of a threshold, an operator, a window or a wait makes one fail.
"""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

RULE_FILES = ("etcd-warden.rules.yml", "etcd-native.rules.yml")
SITE_LABELS = "cluster, site, region, datacenter, env"
RESTART_WINDOW = "3m"  # the mixin defines it once, so it needs no test for each rule
STEP = 0.02  # by which a number that is no small integer is changed
SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}

STRINGS_AND_MATCHERS = re.compile(r"#.*|\{[^}]*\}|\"[^\"]*\"")
COMPARISON = re.compile(r"==|!=|>=|<=|>|<")
NUMBER = re.compile(r"(?<![\w.:$])\d+(?:\.\d+)?(?![\w.:])")
DURATION = re.compile(r"(?<=\[)\d+[smhd](?=\])|(?<=offset )\d+[smhd]")
EXTREME = re.compile(r"\b(?:max|min)(?= by| without)")
SET_OPERATOR = re.compile(r"\b(?:and|unless|or)\b")
MATCHER = re.compile(r"(=~|!~|!=|=)(?=\")")
ALTERNATIVES = re.compile(r'(?<=~")[^"]*\|[^"]*(?=")')

# The other side of the boundary, and the opposite.
COMPARISONS = {
    ">": (">=", "<"),
    ">=": (">", "<"),
    "<": ("<=", ">"),
    "<=": ("<", ">"),
    "==": ("!=",),
    "!=": ("==",),
}
MATCHERS = {"=": "!=", "!=": "=", "=~": "!~", "!~": "=~"}


@dataclass(frozen=True)
class Mutant:
    name: str  # of the rule
    change: str
    rule: dict[str, Any]

    def __str__(self) -> str:
        return f"{self.name}: {self.change}"


def load(file: Path) -> Any:
    """YAML, by the parser in C where there is one: it is ten times as fast."""
    loader: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    return yaml.load(file.read_text(), Loader=loader)


def seconds(duration: str) -> int:
    """Of "90s" or "1h30m"."""
    return sum(int(number) * SECONDS[unit] for number, unit in re.findall(r"(\d+)(\w)", duration))


def near(number: str) -> tuple[str, str]:
    """A little more, and a little less."""
    value = float(number)
    if value == int(value) and value < 50:
        return f"{value + 1:g}", f"{value - 1:g}"
    return f"{value * (1 + STEP):.10g}", f"{value * (1 - STEP):.10g}"


def outside_of_strings(pattern: re.Pattern[str], expression: str) -> Iterator[re.Match[str]]:
    """The matches that are no part of a label matcher or a string."""
    blank = STRINGS_AND_MATCHERS.sub(lambda found: " " * len(found[0]), expression)
    return pattern.finditer(blank)


def end_of_clause(expression: str, start: int) -> int:
    """Where the operand that begins there ends: at the next operator of its level, or outside."""
    depth = 0
    blank = STRINGS_AND_MATCHERS.sub(lambda found: " " * len(found[0]), expression)
    for at in range(start, len(blank)):
        depth += {"(": 1, ")": -1}.get(blank[at], 0)
        if depth < 0:
            return at
        if depth == 0 and at > start and SET_OPERATOR.match(blank, at):
            return at
    return len(expression)


def without_clauses(expression: str) -> Iterator[tuple[str, str]]:
    for found in outside_of_strings(SET_OPERATOR, expression):
        end = end_of_clause(expression, found.end())
        clause = " ".join(expression[found.start() : end].split())
        yield f"without `{clause}`", expression[: found.start()] + expression[end:]


def replaced(expression: str, found: re.Match[str], text: str) -> tuple[str, str]:
    before = expression[: found.start()]
    # Columns do not count the site labels, so that equivalent.py does not depend on them.
    counted = before.replace(SITE_LABELS + ", ", "")
    column, line = len(counted) - counted.rfind("\n"), counted.count("\n") + 1
    change = f"{found[0]} -> {text} at column {column} of line {line}"
    return change, before + text + expression[found.end() :]


def changed_expressions(expression: str) -> Iterator[tuple[str, str]]:
    """What was changed, and the expression that comes of it."""
    for found in outside_of_strings(COMPARISON, expression):
        for text in COMPARISONS[found[0]]:
            yield replaced(expression, found, text)
    for found in outside_of_strings(NUMBER, expression):
        for text in near(found[0]):
            yield replaced(expression, found, text)
    for found in outside_of_strings(DURATION, expression):
        if found[0] == RESTART_WINDOW:
            continue
        for factor in (2, 0.5):
            yield replaced(expression, found, f"{int(seconds(found[0]) * factor)}s")
    for found in outside_of_strings(EXTREME, expression):
        yield replaced(expression, found, "min" if found[0] == "max" else "max")
    for found in outside_of_strings(SET_OPERATOR, expression):
        if found[0] != "or":
            yield replaced(expression, found, "unless" if found[0] == "and" else "and")
    yield from without_clauses(expression)
    for found in MATCHER.finditer(expression):
        yield replaced(expression, found, MATCHERS[found[0]])
    for found in ALTERNATIVES.finditer(expression):
        names = found[0].split("|")
        for name in names:
            yield replaced(expression, found, "|".join(each for each in names if each != name))


def is_selector(rule: dict[str, Any]) -> bool:
    """Whether the alert fires only for a problem that the daemon exports."""
    return "alert" in rule and "etcdwarden_problem:" in rule["expr"] and "\nor " not in rule["expr"]


def mutants_of(rule: dict[str, Any]) -> Iterator[Mutant]:
    name = _name(rule)
    # problems_test.py covers the selectors, and no alert needs a deprecated record.
    if is_selector(rule) or rule["expr"].startswith("# Deprecated"):
        return
    for change, expression in changed_expressions(rule["expr"]):
        yield Mutant(name, change, rule | {"expr": expression})
    if wait := rule.get("for"):
        yield Mutant(name, f"for {wait} -> none", {k: v for k, v in rule.items() if k != "for"})
        for factor in (2, 0.5):
            other = f"{int(seconds(wait) * factor)}s"
            yield Mutant(name, f"for {wait} -> {other}", rule | {"for": other})


class Suite:
    """The rule files and their tests, and copies of them in which a rule is another."""

    def __init__(self, alerts: Path) -> None:
        self._rules: dict[str, Any] = {
            name: load(alerts / name) for name in RULE_FILES
        }
        self._tests: dict[str, Any] = {
            file.name: load(file)
            for file in sorted((alerts / "tests").glob("*.test.yml"))
        }

    def rules(self) -> list[dict[str, Any]]:
        return [
            rule
            for document in self._rules.values()
            for group in document["groups"]
            for rule in group["rules"]
        ]

    def mutants(self) -> list[Mutant]:
        return [mutant for rule in self.rules() for mutant in mutants_of(rule)]

    def notices(self, mutant: Mutant, scratch: Path) -> bool:
        """Whether a test fails: first those that name the rule, then those of whole situations."""
        concerned = {mutant.name}
        if "record" in mutant.rule:
            users = (rule for rule in self.rules() if mutant.name in rule["expr"])
            concerned |= {_name(rule) for rule in users}
        self._write_rules(scratch, concerned, mutant)
        if _promtool("check", *(scratch / file for file in self._rules)):
            return True  # promtool takes it for no rule at all
        if self._run(scratch, self._naming(concerned)):
            return True
        self._write_rules(scratch, None, mutant)
        return bool(self._run(scratch, self._situations()))

    def _write_rules(
        self, scratch: Path, only: set[str] | None, mutant: Mutant | None = None
    ) -> None:
        """Writes the rules in `only` and their records, or all rules; a mutant replaces its rule."""
        if only is not None:
            expressions = " ".join(rule["expr"] for rule in self.rules() if _name(rule) in only)
            only = only | self._records_in(expressions)
        for file, document in self._rules.items():
            groups = []
            for group in document["groups"]:
                rules = [
                    mutant.rule if mutant and _is_same_rule(rule, mutant.rule) else rule
                    for rule in group["rules"]
                    if only is None or _name(rule) in only
                ]
                groups.append(group | {"rules": rules})
            (scratch / file).write_text(json.dumps({"groups": groups}))

    def _records_in(self, expressions: str) -> set[str]:
        records = {rule["record"]: rule["expr"] for rule in self.rules() if "record" in rule}
        used = " ".join([expressions, *(records[name] for name in records if name in expressions)])
        return {record for record in records if record in used}

    def _naming(self, rules: set[str]) -> dict[str, Any]:
        """The tests of these rules, and nothing else of theirs."""

        def is_about(query: dict[str, Any]) -> bool:
            return any(name in query["expr"] for name in rules) and "ALERTS" not in query["expr"]

        chosen = {}
        for file, document in self._tests.items():
            cases = []
            for case in document["tests"]:
                alerts = [t for t in case.get("alert_rule_test", []) if t["alertname"] in rules]
                queries = [q for q in case.get("promql_expr_test", []) if is_about(q)]
                if alerts or queries:
                    cases.append(case | {"alert_rule_test": alerts, "promql_expr_test": queries})
            if cases:
                chosen[file] = document | {"tests": cases}
        return chosen

    def _situations(self) -> dict[str, Any]:
        """The tests that ask which alerts fire at all."""
        chosen = {}
        for file, document in self._tests.items():
            cases = [
                {k: v for k, v in case.items() if k != "alert_rule_test"}
                for case in document["tests"]
                if "ALERTS" in str(case.get("promql_expr_test"))
            ]
            if cases:
                chosen[file] = document | {"tests": cases}
        return chosen

    def _run(self, scratch: Path, documents: dict[str, Any]) -> str:
        """What promtool says of the first that fails; empty if none does."""
        tests = scratch / "tests"
        tests.mkdir(exist_ok=True)
        for file, document in documents.items():
            (tests / file).write_text(json.dumps(document))
            if complaint := _promtool("test", tests / file):
                return complaint
        return ""


def _name(rule: dict[str, Any]) -> str:
    name: str = rule.get("alert") or rule["record"]
    return name


def _is_same_rule(one: dict[str, Any], other: dict[str, Any]) -> bool:
    return _name(one) == _name(other) and one.get("labels") == other.get("labels")


def failures(alerts: Path) -> str:
    """Runs `promtool test rules` on the unmodified test files; empty if they all pass."""
    files = sorted((alerts / "tests").glob("*.test.yml"))
    with ThreadPoolExecutor(min(4, os.cpu_count() or 1)) as pool:
        return "".join(pool.map(lambda file: _promtool("test", file), files))


def _promtool(verb: str, *files: Path) -> str:
    """What `promtool check rules` or `promtool test rules` says against them."""
    done = subprocess.run(
        ["promtool", verb, "rules", *files], capture_output=True, text=True, check=False
    )
    if done.returncode == 0:
        return ""
    return done.stdout + done.stderr or f"promtool ended with {done.returncode}"
