"""Compares what the commands restore with each other, and with what the witness knows."""

import re
from dataclasses import dataclass
from enum import StrEnum
from random import Random

from lab.report import Report
from lab.service import format_time
from long.timelines.commands import (
    READERS,
    WRITERS,
    Answer,
    BackupHost,
    Choice,
    NewHosts,
    Selector,
    Viewpoint,
)
from long.timelines.plot import HARMLESS
from long.timelines.story import Story
from long.timelines.witness import Span, State


class Claim(StrEnum):
    """README.md explains them."""

    SELECTOR = "selector"
    LATEST = "latest"
    FOREIGN = "foreign data"
    SAME_STATE = "same state"
    SAME_REFUSAL = "same refusal"
    CHOICE_STATE = "choice restores its state"
    CHOICE_HOST = "choice names its host"
    CHOICE_PRODUCTION = "production is a choice"
    FILES = "files"
    GREEN = "green"
    AVAILABLE = "no needless refusal"


@dataclass(frozen=True)
class Question:
    selector: Selector
    spans: list[Span]  # those that the selector can mean


class Judge:
    def __init__(self, story: Story, report: Report) -> None:
        self._story = story
        self._witness = story.witness
        self._report = report
        self._random = Random(f"{story.plot.seed}/judge")
        self._is_harmless = set(story.plot.events) <= HARMLESS
        self._subject = ""

    def examine(self) -> None:
        story, world = self._story, self._story.world
        is_green = story.is_green()
        self._report.results.append("green" if is_green else "not green")
        if self._is_harmless:
            self._subject = "the checklist"
            self._check(Claim.AVAILABLE, is_green, "it is not green")
        story.end()
        first, second, third = self._choose_questions()

        # To save time, each question goes to a sample of the commands.
        view = BackupHost(world, self._witness, story.production.host)
        self._ask(view, first, self._sample_commands(1))
        # This comes last, because a recovery changes the host.
        latest = Question(Selector(is_explicit=self._random.random() < 0.5), self._witness.spans)
        self._ask(view, latest, [*self._sample_commands(1), "recover"])
        view.host.destroy()

        view = NewHosts(world, self._witness)
        latest = Question(Selector(), self._witness.spans)
        recovery = self._ask(view, latest, [*self._sample_commands(2), "recover"])[-1]
        if is_green:
            self._subject = "the command in recovery.key"
            holds = recovery.states == {story.wanted}
            self._check(Claim.GREEN, holds, f"{recovery}, and production has {story.wanted}")
        self._ask(view, second, self._sample_commands(1))
        self._ask(view, third, [*self._sample_commands(1), "recover"])

    def _check(self, claim: Claim, holds: object, evidence: str) -> None:
        self._report.judge(claim, None if holds else f"{self._subject}: {evidence}")

    def _choose_questions(self) -> list[Question]:
        """A revision, a time and an ID, in any order. It prefers values that timelines share."""
        witness = self._witness
        calm = [span for span in witness.spans if span.calm_time]
        revisions = [
            Question(
                Selector(target=("--at-revision", str(span.revision))),
                witness.at_revision(span.revision),
            )
            for span in calm
        ]
        times = [
            Question(
                Selector(target=("--at-time", format_time(span.calm_time))),
                witness.at_time(span.calm_time),
            )
            for span in calm
        ]
        ids = [
            Question(Selector(backup, is_explicit=True), witness.find_spans(state))
            for backup, state in witness.backups.items()
        ]

        def choose(questions: list[Question]) -> Question:
            weights = [len({span.state for span in each.spans}) ** 2 for each in questions]
            return self._random.choices(questions, weights)[0]

        return self._random.sample([choose(revisions), choose(times), choose(ids)], 3)

    def _sample_commands(self, writers: int) -> list[str]:
        """One command that only reads, and some that write, other than `recover`."""
        return [self._random.choice(READERS), *self._random.sample(WRITERS[:-1], writers)]

    def _ask(self, view: Viewpoint, question: Question, commands: list[str]) -> list[Answer]:
        selector = question.selector
        self._report.step += 1
        self._subject = f"{selector} on {view.name}"
        answers = [view.ask(command, selector) for command in commands]
        self._report.note(f"{self._subject}: {'; '.join(map(str, answers))}")
        for answer in answers:
            self._judge_state(answer, question)
            self._judge_files(answer)
        states = self._judge_agreement(view, selector, answers)
        if self._is_harmless or selector.source != "latest":
            refusals = [each for each in self._drop_excused(view, answers) if each.is_refusal]
            self._check(Claim.AVAILABLE, not refusals, _describe_refusals(refusals))
        if not selector.is_latest and not any(each.is_in_doubt for each in answers):
            self._judge_extraction(view, selector, states)
        self._judge_choices(view, question, answers[-1] if answers[-1].choices else answers[0])
        return answers

    def _judge_state(self, answer: Answer, question: Question) -> None:
        if answer.is_refusal:
            return
        possible = {span.state for span in question.spans}
        self._check(Claim.SELECTOR, answer.states & possible, str(answer))
        # A command that only reads may go on after a warning.
        if answer.command in READERS and "warning" in answer.result.err:
            return
        if question.selector.is_latest:
            wanted = self._story.wanted
            holds = wanted in self._expand(answer, question.selector)
            self._check(Claim.LATEST, holds, f"{answer}, and production has {wanted}")
        elif own := {span.state for span in question.spans if not span.is_foreign}:
            holds = answer.states & own or not answer.states & possible
            self._check(Claim.FOREIGN, holds, f"{answer}, and production had {own}")

    def _expand(self, answer: Answer, selector: Selector) -> set[State]:
        """For `keys restore`, a plain `latest` means the last backup before the state."""
        if answer.command != "keys restore" or not selector.is_latest:
            return answer.states
        states = (span.state for span in self._witness.spans)
        return {state for state in states if any(each.precedes(state) for each in answer.states)}

    def _judge_files(self, answer: Answer) -> None:
        if answer.unfit_files is not None:
            evidence = f"{answer} with the wrong {', '.join(answer.unfit_files)}"
            self._check(Claim.FILES, not answer.unfit_files, evidence)

    def _judge_extraction(self, view: Viewpoint, selector: Selector, states: set[State]) -> None:
        if not self._story.world.is_kubernetes or len(states) != 1:
            return
        [state] = states
        if "--at-revision" not in selector.target and (found := view.extract_files(selector)):
            root, warnings = found
            unfit = state.keys.list_unfit_files(root)
            # The backup directory has no version with the keys of a clone.
            if isinstance(view, BackupHost) and state in view.unfit_states:
                unfit = [name for name in unfit if not any(name in each for each in warnings)]
            evidence = f"`files extract` gives the wrong {', '.join(unfit)} for {state}"
            self._check(Claim.FILES, not unfit, evidence)

    def _drop_excused(self, view: Viewpoint, answers: list[Answer]) -> list[Answer]:
        """A node that has the wrong keys for a state is right to refuse its restore."""
        if not isinstance(view, BackupHost):
            return answers
        if not any(each.states & view.unfit_states for each in answers):
            return answers
        return [
            each
            for each in answers
            if each.is_in_doubt
            or not each.is_refusal
            or each.command not in ("restore plan", "recover")
        ]

    def _judge_agreement(
        self, view: Viewpoint, selector: Selector, answers: list[Answer]
    ) -> set[State]:
        """Returns the states that fit all answers."""
        answers = self._drop_excused(view, answers)
        summary = "; ".join(map(str, answers))
        given = [self._expand(each, selector) for each in answers if not each.is_refusal]
        states = set.intersection(*given) if given else set()
        self._check(Claim.SAME_STATE, states or not given, summary)

        # Either all commands are in doubt, between the same choices, and those that write refuse.
        # Or none is, and then they all succeed or all fail.
        if any(each.is_in_doubt for each in answers):
            is_same = len({(each.is_in_doubt, frozenset(each.choices)) for each in answers}) == 1
            holds = is_same and all(it.is_refusal for it in answers if it.command in WRITERS)
            offers = (f"{it} and offers {[str(c.selector) for c in it.choices]}" for it in answers)
            self._check(Claim.SAME_REFUSAL, holds, "; ".join(offers))
        else:
            holds = len({each.is_refusal for each in answers}) <= 1
            self._check(Claim.SAME_REFUSAL, holds, _describe_refusals(answers))
        return states

    def _judge_choices(self, view: Viewpoint, question: Question, offer: Answer) -> None:
        choices = offer.choices
        is_latest = question.selector.is_latest and offer.is_in_doubt
        # Recoveries are expensive, so only one choice gets one.
        can_recover = choices and is_latest and isinstance(view, NewHosts)
        recovered = self._random.choice(choices) if can_recover else None
        subject, restored = self._subject, []
        for choice in choices:
            self._subject = f"the choice {choice.selector} ({choice.description}) for {subject}"
            commands = [self._random.choice(["snapshot get", "keys restore"])]
            if choice.selector.is_latest:  # which `keys restore` takes for the last backup
                commands = ["snapshot get"]
            commands += ["recover"] * (choice is recovered)
            answers = [view.ask(command, choice.selector) for command in commands]
            self._judge_choice(choice, question, answers)
            restored += answers[-1].states
        self._subject = subject
        if not choices:
            return
        evidence = f"the choices restore {restored}"
        self._check(Claim.CHOICE_STATE, len(set(restored)) == len(restored), evidence)
        if is_latest:
            wanted = self._story.wanted
            evidence += f", and production has {wanted}"
            self._check(Claim.CHOICE_PRODUCTION, wanted in restored, evidence)

    def _judge_choice(self, choice: Choice, question: Question, answers: list[Answer]) -> None:
        def is_described(state: State, span: Span) -> bool:
            if not choice.selector.target or choice.selector.target != question.selector.target:
                return state is span.state
            # The choice keeps the time or revision that was asked for, and describes the end of
            # the timeline on which it looks for that.
            return state.precedes(span.state) and any(it.state is state for it in question.spans)

        hosts = set()
        for answer in answers:
            spans = self._witness.at_revision(choice.revision)
            described = [it for it in spans if any(is_described(st, it) for st in answer.states)]
            holds = described and answer.states == answers[0].states
            self._check(Claim.CHOICE_STATE, holds, _describe_refusals([answer]))
            self._judge_files(answer)
            hosts = {host for span in described for host in span.hosts}
        if hosts:
            named = hosts & set(re.findall(r"[\w-]+", choice.description))
            self._check(Claim.CHOICE_HOST, named, f"{answers[-1]}, which is from {hosts}")


def _describe_refusals(answers: list[Answer]) -> str:
    def describe(answer: Answer) -> str:
        reason = " ".join(answer.result.err.split())[-300:]
        return f"{answer} ({reason})" if answer.is_refusal else str(answer)

    return "; ".join(map(describe, answers))
