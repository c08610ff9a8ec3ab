#!/usr/bin/env python3
"""Compares a cinema chain after years of sales with a tenth of its history. Linux only; see simulations/README.md.

The exit status is 1 if a measurement fails, a result is wrong, or, at full scale, a target is missed.
"""

import argparse
import gc
import json
import math
import shutil
import sys
import time
from collections.abc import Callable, Iterator
from datetime import date
from pathlib import Path
from typing import Any

import chain_actions
import chain_reports
import chain_routes
from chain_node import ChainNode, Chains, Figure, today
from figures import BenchmarkError, Row, Run, Table
from processes import Workspace, workspace
from run import existing_file

VENUES = 60
SMALL_WEEKS = 12
IDLE_SECONDS = 30
PAGE_BYTES = 4096


def measure_idle(chains: Chains) -> Iterator[Figure]:
    seconds = chains.run.scaled(IDLE_SECONDS)
    before = [(node.cpu_ms(), node.counter("io", "write_bytes")) for node in chains.nodes]
    time.sleep(seconds)
    cpu, writes = [], []
    for node, (cpu_before, writes_before) in zip(chains.nodes, before, strict=True):
        cpu.append(node.cpu_ms() - cpu_before)
        writes.append(node.counter("io", "write_bytes") - writes_before)
        yield Row(f"Idle CPU, {node.name}, ms/s", 1), cpu[-1] / seconds
        yield Row(f"Idle disk writes, {node.name}, B/s"), writes[-1] / seconds
    yield Row("Idle CPU, large ÷ small", 2, at_most=1.5), cpu[1] / cpu[0]
    # An idle node may write nothing, so each counts as writing at least one page.
    small, large = (max(written, PAGE_BYTES) for written in writes)
    yield Row("Idle disk writes, large ÷ small", 2, at_most=1.5), large / small


def describe(chains: Chains) -> Iterator[Figure]:
    for node in chains.nodes:
        # The node first sends the reminders for tomorrow's performances.
        node.settle(seconds_max=60)
        yield Row(f"Orders, {node.name}"), sum(day["orders"] for day in node.truth["chain"]["days"].values())
        yield Row(f"Performances, {node.name}"), node.truth["performances"]
        yield Row(f"State on disk, {node.name}, MB"), node.state_bytes() / 1e6
        yield Row(f"Startup, {node.name}, ms"), node.startup_ms
        yield Row(f"Anonymous memory, {node.name}, MB"), node.memory_mb()
    yield Row("Large state ÷ cache", 1, at_least=1), chains.large.state_bytes() / (chains.large.cache_mib << 20)


# The sections that compare with the generator's totals precede those that sell tickets.
SECTIONS: dict[str, Callable[[Chains], Iterator[Figure]]] = {
    "idle": measure_idle,
    "reports": chain_reports.measure_reports,
    "exports": chain_reports.measure_exports,
    "routes": chain_routes.measure_routes,
    "actions": chain_actions.measure_actions,
}


def main() -> int:
    options = parse_arguments()
    run = Run(options.marquee, options.marquee.parent, options.scale, is_baseline=False)
    table, has_failed = Table(), False
    if run.scale != 1:
        table.notes.append(f"Sizes and durations are scaled by {run.scale:g}, so the targets do not apply.")
    with workspace() as space:
        weeks = round(SMALL_WEEKS * math.sqrt(run.scale)) or 1
        sizes = {"small": weeks, "large": 10 * weeks}
        truths = {name: prepare_data(space, run, name, size, options.keep) for name, size in sizes.items()}
        # A garbage collection that visits the truth would add to the measured latencies.
        gc.freeze()
        small, large = (ChainNode(space, run, name, truth, options.cache_mib) for name, truth in truths.items())
        chains = Chains(run, small, large, table.notes)
        chosen = {name: section for name, section in SECTIONS.items() if name in (options.only or SECTIONS)}
        for name, section in {"size": describe, **chosen}.items():
            print(f"measuring: {name}", file=sys.stderr)
            try:
                for row, value in section(chains):
                    table.add(run, {row: value})
                    has_failed |= run.scale == 1 and not row.at_least <= value <= row.at_most
            except (BenchmarkError, OSError) as error:
                has_failed = True
                table.notes.append(f"**`{name}` failed:** {error}")
        if has_failed:
            print(*space.log.read_text(errors="replace").splitlines()[-20:], sep="\n", file=sys.stderr)
    print(table.markdown(has_baseline=False))
    return int(has_failed)


def prepare_data(space: Workspace, run: Run, name: str, weeks: int, keep: Path | None) -> Any:
    """Creates the data directory `name` in the workspace, and returns the generator's truth."""
    venues = round(VENUES * math.sqrt(run.scale)) or 1

    def generate(data: Path) -> bytes:
        print(f"generating {weeks} weeks at {venues} venues", file=sys.stderr)
        return space.run(*run.simulate("capacity"), "--chain", "--data", data, "--venues", venues, "--weeks", weeks)

    if keep is None:
        return json.loads(generate(space.directory / name))
    kept = keep.absolute() / f"chain-{venues}-venues-{weeks}-weeks"
    truth_file = kept.with_suffix(".json")
    # In an older chain, the last week lacks sales and open bank transfers begin to expire.
    if not truth_file.exists() or (today() - date.fromisoformat(json.loads(truth_file.read_bytes())["today"])).days > 1:
        truth_file.unlink(missing_ok=True)
        shutil.rmtree(kept, ignore_errors=True)
        kept.mkdir(mode=0o700, parents=True)
        truth_file.write_bytes(generate(kept))
    space.run("cp", "--archive", "--reflink=auto", kept, space.directory / name)
    space.run("sync", space.directory / name / "state.redb")
    return json.loads(truth_file.read_bytes())


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("marquee", type=existing_file, help="the binary; `simulate` must be beside it")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="store the chains here, and reuse them until tomorrow")
    parser.add_argument("--only", action="append", choices=SECTIONS, help="run this section; may be repeated")
    parser.add_argument("--scale", type=float, default=1.0, help="multiply sizes and durations by this (default: 1)")
    parser.add_argument("--cache-mib", type=int, default=64, help="each node's `storage.cache` (default: 64)")
    options = parser.parse_args()
    if options.cache_mib < 16 or not 0 < options.scale < math.inf:
        parser.error("--scale must be positive, and --cache-mib at least 16")
    return options


if __name__ == "__main__":
    sys.exit(main())
