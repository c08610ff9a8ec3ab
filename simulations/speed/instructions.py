"""Counts the instructions of a purchase with callgrind. Unlike CPU time, the count can resolve a few percent."""

import itertools
import json
import re
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from api import Client, create_performance
from figures import Figures, Row, Run, Unavailable, require, wait_for
from node import Node
from processes import workspace
from specification import create_user

PURCHASES = 200
WARM_UP_PURCHASES = 10
BATCHED_PURCHASES = 4_096
BATCHED_BUYERS = 128


def count_instructions(run: Run) -> Figures:
    row = Row("Instructions per purchase", at_most=1.05, is_relative=True)
    return {row: instructions_per_purchase(run, run.scaled(PURCHASES, 5), buyers=1)}


def count_batched_instructions(run: Run) -> Figures:
    """A lone purchase mostly pays for its commits, which hides changes to the sale itself."""
    row = Row("Instructions per batched purchase", at_most=1.05, is_relative=True)
    return {row: instructions_per_purchase(run, run.scaled(BATCHED_PURCHASES, 5), run.scaled(BATCHED_BUYERS, 2))}


def instructions_per_purchase(run: Run, count: int, buyers: int) -> float:
    if not shutil.which("callgrind_control"):
        raise Unavailable("valgrind is not installed")
    with workspace() as space:
        profile = space.directory / "callgrind"
        launcher = ["valgrind", "--tool=callgrind", "--instr-atstart=no", f"--callgrind-out-file={profile}"]
        node = Node(space, run, launcher=launcher)
        performance = create_performance(node.port, 2 * (count + WARM_UP_PURCHASES))
        # An account may have only a few holds at a time, so concurrent buyers are guests.
        token = create_user(node.port, 0) if buyers == 1 else None
        order = {"performance_id": performance.id, "best_available": {"quantity": 1}, "payment": {"method": "card_ok"}}
        headers = {"content-type": "application/json", "accept-encoding": "identity", "prefer": "wait=30"}
        guests = itertools.count()

        def buy(purchases: int) -> None:
            buyer = Client(node.port, token)
            for _ in range(purchases):
                body = order if token else {**order, "email": f"guest{next(guests)}@example.org"}
                booking = buyer.send("POST", f"/v1/events/{performance.event_id}/bookings", json.dumps(body), headers)
                require(booking.json()["status"] == "booked", f"a purchase failed: {booking.text()}")

        def control(flag: str) -> None:
            subprocess.run(["callgrind_control", flag, str(node.process.pid)], capture_output=True, check=True)

        def dump(number: int) -> int:
            """Returns the instructions since the previous dump."""
            control("--dump")
            file = profile.with_suffix(f".{number}")
            wait_for("callgrind's profile", lambda: file.exists() and "\ntotals: " in file.read_text())
            return int(re.findall(r"^totals: (\d+)", file.read_text(), re.MULTILINE)[0])

        control("--instr=on")
        buy(WARM_UP_PURCHASES)
        dump(1)
        start = time.monotonic()
        with ThreadPoolExecutor(buyers) as pool:
            list(pool.map(buy, [count // buyers] * buyers))
        busy = dump(2)
        # Timers run at their normal pace while callgrind slows everything else down, so subtract their work.
        busy_s, start = time.monotonic() - start, time.monotonic()
        time.sleep(busy_s / 2)
        idle = dump(3) * busy_s / (time.monotonic() - start)
    return (busy - idle) / (count // buyers * buyers)
