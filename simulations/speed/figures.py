"""The input and output of a benchmark, and the table of results."""

import math
import statistics
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path


class BenchmarkError(Exception):
    """A measurement could not finish, or the system under test returned a wrong result."""


class Unavailable(Exception):
    """This machine lacks something that the benchmark needs."""


@dataclass(frozen=True)
class Run:
    marquee: Path
    # The directory with `simulate`. The baseline gets its load from the same generator.
    tools: Path
    scale: float
    is_baseline: bool

    def scaled(self, count: int, minimum: int = 1) -> int:
        return max(minimum, round(count * self.scale))

    def simulate(self, subcommand: str) -> list[object]:
        program = self.tools / "simulate"
        if not program.is_file():
            raise BenchmarkError(f"{program} is missing; build the package marquee-simulations")
        return [program, subcommand]


@dataclass(frozen=True)
class Row:
    """A figure's name, and its target."""

    name: str
    decimals: int = 0
    at_least: float = -math.inf
    at_most: float = math.inf
    below: float = math.inf
    # Whether the target applies to the ratio to the baseline instead of the value.
    is_relative: bool = False
    # Whether the target applies to every turn instead of their median.
    lists_turns: bool = False

    def target(self) -> str:
        bounds = [("≥", self.at_least), ("≤", self.at_most), ("<", self.below)]
        text = ", ".join(f"{sign} {bound:g}" for sign, bound in bounds if math.isfinite(bound))
        return f"{text} × baseline" if self.is_relative else text

    def cell(self, samples: list[float], decimals: int, has_target: bool) -> str:
        if not samples:
            return "–"
        values = samples if self.lists_turns else [statistics.median(samples)]
        text = "; ".join(f"{value:,.{decimals}f}" for value in values)
        is_met = all(self.at_least <= value <= self.at_most and value < self.below for value in values)
        return f"**{text}**" if has_target and not is_met else text


# `None` stands for a figure that a run could not produce, such as the size of a document that the binary lacks.
Figures = dict[Row, float | None]


class Table:
    def __init__(self) -> None:
        self.notes: list[str] = []
        self._samples: dict[Row, tuple[list[float | None], list[float | None]]] = {}

    def add(self, run: Run, figures: Figures) -> None:
        for row, value in figures.items():
            current, baseline = self._samples.setdefault(row, ([], []))
            (baseline if run.is_baseline else current).append(value)

    def markdown(self, has_baseline: bool) -> str:
        lines = [["Measurement", "Target", "Result", "Baseline", "Ratio"], ["---"] * 5]
        for row, (current, baseline) in self._samples.items():
            # Dividing within a turn cancels changes in the machine's speed between turns.
            ratios = [new / old for new, old in zip(current, baseline, strict=False) if new is not None and old]
            result = row.cell([value for value in current if value is not None], row.decimals, not row.is_relative)
            before = row.cell([value for value in baseline if value is not None], row.decimals, False)
            lines.append([row.name, row.target(), result, before, row.cell(ratios, 2, row.is_relative)])
        table = "\n".join(f"| {' | '.join(line if has_baseline else line[:3])} |" for line in lines)
        return "\n\n".join([table, *self.notes])


def require(condition: object, failure: str) -> None:
    if not condition:
        raise BenchmarkError(failure)


def wait_for(what: str, is_done: Callable[[], object], timeout_s: float = 120) -> None:
    deadline = time.monotonic() + timeout_s
    while not is_done():
        require(time.monotonic() < deadline, f"timed out after {timeout_s:g} s waiting for {what}")
        time.sleep(0.05)
