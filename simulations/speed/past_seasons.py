#!/usr/bin/env python3
"""Measures the idle memory and the startup CPU time that past performances cost. Linux only.

It imports a cinema chain's program with 10,000 past performances, and then extends the history to 100,000. The exit
status is 1 if a performance is missing or, at full scale, a target is missed.
"""

import argparse
import contextlib
import json
import shutil
import statistics
import sys
import time
from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

from api import ORGANIZER_EMAIL, Client, seat_map
from chain_node import IDLE_CPU_MS_PER_SECOND, today
from figures import Row, Run, Table, require, wait_for
from node import Monitor
from processes import Workspace, cpu_seconds, free_ports, read_line, workspace
from run import existing_file

VENUES = 10
HALLS = 4
# Each hall has one film a week, which it shows at these times on five days.
TIMES = ["10:00", "13:00", "16:00", "19:00", "22:00"]
DAYS = 5
PERFORMANCES_PER_WEEK = VENUES * HALLS * DAYS * len(TIMES)
SMALL_WEEKS, LARGE_WEEKS = 10, 100
STARTS = 3
# Covers the node's first compaction, and the allocator's delay in returning freed memory.
IDLE_SECONDS = 45

MEMORY = Row("Idle memory per past performance, kB", 2, at_most=1)
STARTUP = Row("CPU until ready at the larger size, s", 2, at_most=1, is_relative=True)


def main() -> int:
    options = parse_arguments()
    run = Run(options.marquee, options.marquee.parent, options.scale, is_baseline=False)
    runs = [run, Run(options.baseline, run.tools, run.scale, is_baseline=True)] if options.baseline else [run]
    small = run.scaled(SMALL_WEEKS)
    large = run.scaled(LARGE_WEEKS, minimum=small + 1)
    table = Table()
    memory_mb: dict[tuple[Run, int], float] = {}
    startups: dict[Run, list[float]] = {each: [] for each in runs}
    with workspace() as space:
        # The baseline creates the data, because it cannot open a newer format.
        creator = runs[-1].marquee
        create_organizer(space, creator)
        for past_weeks, added in [(small, [*range(-small, 0), 1]), (large, list(range(-large, -small)))]:
            count = past_weeks * PERFORMANCES_PER_WEEK
            print(f"measuring {count:,} past performances", file=sys.stderr)
            (space.directory / "program.json").write_text(json.dumps(program(added)))
            space.run(creator, "import", "program.json", "--data", "imported", "--owner", ORGANIZER_EMAIL)
            for each in runs:
                memory_mb[each, past_weeks] = measure_memory_mb(space, each, -past_weeks)
                table.add(each, {Row(f"Idle memory with {count:,} past performances, MB"): memory_mb[each, past_weeks]})
        for each in runs * run.scaled(STARTS):
            with serving(space, each) as (pid, _client):
                startups[each].append(cpu_seconds(pid))
            table.add(each, {STARTUP: startups[each][-1]})
    added_count = (large - small) * PERFORMANCES_PER_WEEK
    growth_kb = {each: (memory_mb[each, large] - memory_mb[each, small]) * 1e3 / added_count for each in runs}
    for each in runs:
        table.add(each, {MEMORY: growth_kb[each]})
    if run.scale != 1:
        table.notes.append(f"Sizes and durations are scaled by {run.scale:g}, so the targets do not apply.")
    print(table.markdown(has_baseline=bool(options.baseline)))
    ratio = statistics.median(new / old for new, old in zip(startups[run], startups[runs[-1]], strict=True))
    return int(run.scale == 1 and (growth_kb[run] > MEMORY.at_most or ratio > STARTUP.at_most))


def create_organizer(space: Workspace, marquee: Path) -> None:
    demo = space.start(
        marquee, "demo", "--single", "--json", "--empty", "--listen", "127.0.0.1:0", "--data", "imported"
    )
    read_line(demo)
    demo.terminate()
    demo.wait()


def program(weeks: list[int]) -> dict[str, object]:
    """Returns a catalog file. Week 0 starts today, and each hall has its own prices."""
    location = {"city": "Denver", "country": "US", "zip": "80204", "time_zone": "America/Denver"}
    venues, offers, events, performances = [], [], [], []
    for venue in range(VENUES):
        halls = [{"key": f"h{venue}-{n}", "name": f"Screen {n + 1}", "seat_map": seat_map(1)} for n in range(HALLS)]
        venues.append({"key": f"v{venue}", "name": f"Cinema {venue + 1}", "kind": "cinema", "halls": halls, **location})
        for n in range(HALLS):
            prices = [{"category": "all", "amount": 900 + 10 * venue + 100 * n}]
            offers.append({"key": f"h{venue}-{n}", "currency": "USD", "prices": prices})
    for week in weeks:
        starts = [f"{today() + timedelta(7 * week + day)}T{at}" for day in range(DAYS) for at in TIMES]
        for n in range(HALLS):
            film = f"film{week}-{n}"
            events.append({"key": film, "kind": "movie", "title": film, "duration_min": 120})
            for hall in (f"h{venue}-{n}" for venue in range(VENUES)):
                performances.append({"event": film, "hall": hall, "offer": hall, "starts": starts})
    return {"marquee_catalog": 1, "venues": venues, "offers": offers, "events": events, "performances": performances}


def measure_memory_mb(space: Workspace, run: Run, first_week: int) -> float:
    """Copies the imported data, and returns the anonymous memory of an idle node after its second start."""
    shutil.rmtree(data_directory(space, run), ignore_errors=True)
    space.run("cp", "--archive", "--reflink=auto", "imported", data_directory(space, run))
    # The first start upgrades the data and builds the indexes.
    with serving(space, run) as (pid, _client):
        wait_for("the node to become idle", lambda: is_idle(pid, run.scaled(5)), timeout_s=600)
    with serving(space, run) as (pid, client):
        time.sleep(run.scaled(IDLE_SECONDS))
        memory_kib = int(Path(f"/proc/{pid}/status").read_text().partition("RssAnon:")[2].split()[0])
        day = today() + timedelta(7 * first_week + 1)
        films = client.get(f"/v1/events?from={day}&to={day}").json()["items"]
        require(len(films) == HALLS, f"the node lists {len(films)} films on {day} instead of {HALLS}")
    return memory_kib * 1024 / 1e6


def is_idle(pid: int, seconds: int) -> bool:
    before = cpu_seconds(pid)
    time.sleep(seconds)
    return (cpu_seconds(pid) - before) * 1e3 < IDLE_CPU_MS_PER_SECOND * seconds


def data_directory(space: Workspace, run: Run) -> Path:
    return space.directory / ("baseline" if run.is_baseline else "current")


@contextlib.contextmanager
def serving(space: Workspace, run: Run) -> Iterator[tuple[int, Client]]:
    """Yields the process id of a node that has just become ready, and a client."""
    port, monitor_port = free_ports(2)
    settings: dict[str, object] = {
        "node.name": "demo",
        "node.region": "local",
        "http.listen": f"127.0.0.1:{port}",
        "http.monitor": f"127.0.0.1:{monitor_port}",
        "storage.data_dir": str(data_directory(space, run)),
        "storage.cache": "16MiB",
        "logging.filter": "warn",
    }
    process = space.start(run.marquee, "serve", "--config", space.write_config("node", settings))
    wait_for("the node to start", Monitor(monitor_port, process).is_ready, timeout_s=600)
    yield process.pid, Client(port)
    process.terminate()
    process.wait()


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("marquee", type=existing_file, help="the binary to measure")
    parser.add_argument("--baseline", type=existing_file, metavar="BINARY", help="an earlier release to compare with")
    parser.add_argument("--scale", type=float, default=1.0, help="multiply sizes and durations by this (default: 1)")
    options = parser.parse_args()
    if not 0 < options.scale <= 1:
        parser.error("--scale must be positive, and at most 1")
    return options


if __name__ == "__main__":
    sys.exit(main())
