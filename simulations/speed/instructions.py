"""Counts the instructions of a purchase with callgrind. Unlike CPU time, the count can resolve a few percent."""

import json
import re
import shutil
import subprocess
import time

from api import Client, create_performance
from figures import Figures, Row, Run, Unavailable, require, wait_for
from node import Node
from processes import workspace
from specification import create_user

PURCHASES = 200
WARM_UP_PURCHASES = 10


def count_instructions(run: Run) -> Figures:
    if not shutil.which("callgrind_control"):
        raise Unavailable("valgrind is not installed")
    count = run.scaled(PURCHASES, 5)
    with workspace() as space:
        profile = space.directory / "callgrind"
        launcher = ["valgrind", "--tool=callgrind", "--instr-atstart=no", f"--callgrind-out-file={profile}"]
        node = Node(space, run, launcher=launcher)
        performance = create_performance(node.port, 2 * (count + WARM_UP_PURCHASES))
        buyer = Client(node.port, create_user(node.port, 0))
        order = {"performance_id": performance.id, "best_available": {"quantity": 1}, "payment": {"method": "card_ok"}}
        headers = {"content-type": "application/json", "accept-encoding": "identity", "prefer": "wait=30"}

        def buy(purchases: int) -> None:
            for _ in range(purchases):
                booking = buyer.send("POST", f"/v1/events/{performance.event_id}/bookings", json.dumps(order), headers)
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
        buy(count)
        busy = dump(2)
        # Timers run at their normal pace while callgrind slows everything else down, so subtract their work.
        busy_s, start = time.monotonic() - start, time.monotonic()
        time.sleep(busy_s / 2)
        idle = dump(3) * busy_s / (time.monotonic() - start)
    return {Row("Instructions per purchase", at_most=1.03, is_relative=True): (busy - idle) / count}
