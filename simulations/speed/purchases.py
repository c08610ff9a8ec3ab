"""Benchmarks that get their load from `simulate onsale`, which reads every acknowledged order back."""

import itertools
import json
import math
import os
import re
import time
from pathlib import Path
from typing import Any

from figures import Figures, Row, Run, Unavailable, require, wait_for
from node import CountingServer, Node
from processes import Workspace, workspace
from references import POSTGRES_CPU, measure_postgres

HALL_SEATS_MAX = 50_000
OVERLOAD_FACTOR = 3
OVERLOAD_SECONDS = 5
LONG_OVERLOAD_SECONDS = 20
OVERLOAD_CONNECTIONS = 4_096
# The errors with which a node may turn away a new hold: 503 and 429.
TURNED_AWAY = {"overloaded", "waiting-room"}
# The baseline may need minutes for the e-mail backlog, so only its rate is measured, for this long.
BASELINE_MAIL_S = 10
NODE_CPU = Row("Node CPU per complete purchase, µs")
COMPARISON_TURNS = itertools.count()


class Sale:
    """A run of `onsale` in which each guest buys one ticket: closed loop, or open loop at `rate` arrivals a second."""

    def __init__(self, space: Workspace, run: Run, node: Node, buyers: int, rate: float | None = None) -> None:
        self._node, self._buyers, self._is_open_loop = node, buyers, rate is not None
        self._payments_before = node.payments()
        # Spare seats keep the measurement away from a nearly sold-out hall.
        seats = math.ceil(buyers * 1.1)
        flags: list[object] = ["--json", "--url", node.url, "--pid", node.process.pid, "--buyers", buyers]
        flags += ["--seats", min(seats, HALL_SEATS_MAX), "--performances", math.ceil(seats / HALL_SEATS_MAX)]
        if rate is None:
            flags += ["--scenario", "purchases"]
        else:
            flags += ["--scenario", "half", "--rate", rate, "--connections", OVERLOAD_CONNECTIONS]
        self._process = space.start(*run.simulate("onsale"), *flags, core=node.other_core)

    def is_paid_or_over(self) -> bool:
        return self._node.payments() - self._payments_before >= self._buyers or self._process.poll() is not None

    def finish(self) -> Any:
        """Waits for the end, checks the purchases, and returns the scenario's report."""
        output, _ = self._process.communicate()
        # Status 1 is also the result of any 503, so the report decides.
        require(self._process.returncode in (0, 1), f"onsale exited with status {self._process.returncode}")
        [report] = json.loads(output)["scenarios"]
        sold = report["succeeded"]
        turned_away = sum(report["refusals"].get(code, 0) for code in TURNED_AWAY) if self._is_open_loop else 0
        require(sold and sold + turned_away == self._buyers, f"some purchases failed: {report}")
        require(not (report["double_booked"] or report["lost"] or report["unclaimed"]), f"the audit failed: {report}")
        # The report does not distinguish a rejected hold from a rejected checkout, but the latter leaves its hold open.
        holds = self._node.metric("marquee_group_holds")
        require(holds == 0, f"{holds:.0f} buyers had a hold but could not check out: {report}")
        payments = self._node.payments() - self._payments_before
        require(payments == sold, f"the gateway charged {payments} payments for {sold} purchases")
        return report


def measure_cpu(run: Run) -> Figures:
    buyers = run.scaled(20_000)
    with workspace() as space:
        report = Sale(space, run, Node(space, run), buyers).finish()
    return {
        NODE_CPU: report["node_cpu_s"] / buyers * 1e6,
        Row("Complete purchases per second"): report["per_second"],
    }


def compare_with_postgres(run: Run) -> Figures:
    """Measures both in each turn, in alternating order, so that changes in the machine's speed cancel."""
    if next(COMPARISON_TURNS) % 2:
        node, postgres = measure_cpu(run), measure_postgres(run)
    else:
        postgres, node = measure_postgres(run), measure_cpu(run)
    node_cpu, postgres_cpu = node[NODE_CPU], postgres[POSTGRES_CPU]
    ratio = node_cpu / postgres_cpu if node_cpu and postgres_cpu else None
    return postgres | {
        Row("Node CPU per complete purchase in the same turns, µs"): node_cpu,
        Row("CPU per purchase, node ÷ PostgreSQL", 2): ratio,
    }


def measure_disk(run: Run) -> Figures:
    buyers = run.scaled(20_000)
    with workspace() as space:
        node = Node(space, run)

        def usage() -> tuple[int, int]:
            written = re.findall(r"^write_bytes: (\d+)", Path(f"/proc/{node.process.pid}/io").read_text(), re.MULTILINE)
            # The file grows in large steps, so count the blocks that hold data.
            return int(written[0]), sum(file.stat().st_blocks * 512 for file in space.directory.rglob("state.redb"))

        written_before, stored_before = usage()
        Sale(space, run, node, buyers).finish()
        written, stored = usage()
    return {
        Row("Bytes written per batched purchase", at_most=1.1, is_relative=True): (written - written_before) / buyers,
        Row("Bytes of state per purchase", at_most=1.1, is_relative=True): (stored - stored_before) / buyers,
    }


def count_commands_and_calls(run: Run) -> Figures:
    """Runs apart from `measure_cpu`, because the relay that counts the calls slows the gateway down."""
    buyers = run.scaled(10_000)
    with workspace() as space:
        node = Node(space, run, counts_gateway_calls=True)

        def totals() -> tuple[float, int]:
            return node.metric("marquee_group_commands_total"), node.gateway_calls()

        def is_quiet() -> bool:
            earlier = totals()
            time.sleep(1)
            return totals() == earlier and node.metric("marquee_group_tasks") == 0

        commands_before, calls_before = totals()
        Sale(space, run, node, buyers).finish()
        wait_for("the last webhooks and outbox tasks", is_quiet)
        commands, calls = totals()
    require(calls - calls_before >= buyers, f"the relay counted only {calls} calls for {buyers} purchases")
    return {
        Row("Log commands per purchase", 2, at_most=3.2): (commands - commands_before) / buyers,
        Row("Gateway calls per purchase", 3, at_most=1.02): (calls - calls_before) / buyers,
    }


def measure_mail(run: Run) -> Figures:
    buyers = run.scaled(3_000)
    with workspace() as space:
        sink = CountingServer(space, "smtp")
        sale = Sale(space, run, Node(space, run, smtp_port=sink.port), buyers)
        wait_for("the rush to end", sale.is_paid_or_over)
        rush_end, sent_in_rush = time.monotonic(), sink.count("buyers")
        report = sale.finish()
        # The node is idle only once `onsale` has read the orders back.
        idle_start, sent_before_idle = time.monotonic(), sink.count("buyers")
        cutoff = idle_start + BASELINE_MAIL_S * run.scale if run.is_baseline else math.inf
        wait_for("the e-mails", lambda: sink.count("buyers") >= buyers or time.monotonic() > cutoff, timeout_s=600)
        end, sent = time.monotonic(), sink.count("buyers")
        require(sent <= buyers and not sink.count("duplicates"), "a buyer got more than one e-mail")
    idle_rate = (sent - sent_before_idle) / (end - idle_start) if sent_before_idle < buyers else None
    return {
        Row("Confirmation e-mails per second on an idle node"): idle_rate,
        Row(f"Purchases per second in a rush of {buyers:,}, with e-mail"): report["per_second"],
        Row("E-mails sent during that rush"): sent_in_rush,
        Row("Time to send the rest after the rush, s", 1): end - rush_end if sent == buyers else None,
    }


def measure_overload(run: Run) -> Figures:
    capacity, usual = overload_node(run, OVERLOAD_SECONDS)
    long_capacity, long = overload_node(run, LONG_OVERLOAD_SECONDS)
    kept = usual["per_second"] / capacity
    served = served_share(usual)
    label = f"Offered {OVERLOAD_FACTOR} × capacity"
    long_label = f"{label} for {LONG_OVERLOAD_SECONDS // OVERLOAD_SECONDS} times as long"
    return {
        Row("Capacity on one core, purchases per second"): capacity,
        Row(f"{label}: purchase rate kept, %", lists_turns=True): kept * 100,
        Row(f"{label}: buyers turned away before a hold, %", at_least=55, lists_turns=True): (1 - served) * 100,
        # Below the factor, arrivals queued for a connection: the node did not shed, or the generator was too slow.
        Row(f"{label}: buyers answered per second ÷ capacity", 2): kept / served,
        # `Sale.finish` fails unless every buyer who got a hold also got a ticket, so all of them count.
        Row(f"{label}: p99 from arrival to ticket, ms"): usual["p99_ms"],
        Row(f"{long_label}: purchase rate kept, %"): long["per_second"] / long_capacity * 100,
        Row(f"{long_label}: buyers turned away before a hold, %"): (1 - served_share(long)) * 100,
        Row(f"{long_label}: p99 ÷ the usual one", 2, at_most=1.3): long["p99_ms"] / usual["p99_ms"],
    }


def overload_node(run: Run, seconds: int) -> tuple[float, Any]:
    """Returns the capacity of a new node, and the report of its overload."""
    cores = sorted(os.sched_getaffinity(0))
    if len(cores) < 2:
        raise Unavailable("it needs one core for the node and one for the load")
    with workspace() as space:
        # `onsale` names an IP address for each buyer, as a proxy would.
        node = Node(space, run, cores=(cores[0], cores[-1]), more_settings={"http.trusted_proxies": ["127.0.0.1/32"]})
        capacity = Sale(space, run, node, run.scaled(10_000)).finish()["per_second"]
        rate = capacity * OVERLOAD_FACTOR
        return capacity, Sale(space, run, node, run.scaled(round(rate * seconds)), rate).finish()


def served_share(report: Any) -> float:
    return float(report["succeeded"] / (report["succeeded"] + sum(report["refusals"].values())))
