#!/usr/bin/env python3
"""Runs the unattended drill and the procedures of the manual, each on a new cluster. See docs/testing.md.

    PYTHONPATH=simulations/speed tests/drills/run.py target/debug/marquee restore rotate
"""

import argparse
import contextlib
import os
import shutil
import signal
import sys
import tempfile
import traceback
from collections.abc import Callable, Iterator
from pathlib import Path

import procedures
import unattended
from deployment import Deployment
from machines import report
from shop import Shop
from traffic import INTERVAL_S

FAILED_LOGS = Path(__file__).resolve().parents[1] / "output" / "failed"


@contextlib.contextmanager
def open_shop(name: str, marquee: Path, gateway: Path) -> Iterator[Shop]:
    """Sets up the cluster of a drill, and keeps its logs if the drill fails."""
    with contextlib.ExitStack() as cleanup:
        directory = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix=f"drill-{name}-", dir="/var/tmp")))
        try:
            node_count = 5 if name in ("unattended", "recover-lost") else 3
            deployment = Deployment(marquee, gateway, directory, cleanup, node_count)
            if name != "unattended" and deployment.has_replicated_settings:
                deployment.run("cluster settings set --unset cluster.repair.dead_after")
            yield Shop(deployment)
        except BaseException as error:
            kept = FAILED_LOGS / directory.name
            kept.mkdir(parents=True)
            for log in [*directory.glob("*.log"), *directory.glob("*/*.log")]:
                shutil.copy(log, kept / "-".join(log.relative_to(directory).parts))
            error.add_note(f"The logs are in {kept}")
            raise


def main() -> int:
    kills: list[unattended.Kill] = []
    drills: dict[str, Callable[[Shop], None]] = {
        "unattended": lambda shop: kills.extend(unattended.run(shop, options.interval)),
        "replace": procedures.replace,
        "upgrade": lambda shop: procedures.upgrade(shop, options.marquee.resolve()),
        "move": procedures.move,
        "promote": procedures.promote,
        "recover-lost": procedures.recover_lost,
        "recover": procedures.recover,
        "restore": procedures.restore,
        "restore-archive": procedures.restore_archive,
        "rotate": procedures.rotate,
    }
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("marquee", type=Path, help="the binary to test")
    parser.add_argument("names", nargs="*", metavar="DRILL", help=f"default: {', '.join(drills)}")
    parser.add_argument("--released", type=Path, metavar="FILE", help="the binary from which `upgrade` starts")
    parser.add_argument("--runs", type=int, default=1, metavar="N", help="run each drill N times; all must pass")
    parser.add_argument("--interval", type=float, default=INTERVAL_S, help="seconds between purchases in `unattended`")
    options: argparse.Namespace = parser.parse_intermixed_args()
    names = options.names or list(drills)
    if unknown := [name for name in names if name not in drills]:
        parser.error(f"unknown drill {unknown[0]}; choose from {', '.join(drills)}")
    if "upgrade" in names and not options.released:
        parser.error("the drill `upgrade` needs --released")
    if options.runs < 1 or not options.interval > 0:
        parser.error("--runs and --interval must be positive")
    for binary in (options.marquee, options.released):
        if binary and not binary.is_file():
            parser.error(f"{binary} is not a file")

    # MARQUEE_NODE would send the commands to another cluster.
    for variable in [name for name in os.environ if name.startswith("MARQUEE_")]:
        del os.environ[variable]
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    failed = []
    for name in names * options.runs:
        try:
            initial = options.released if name == "upgrade" else options.marquee
            with open_shop(name, initial.resolve(), options.marquee.resolve()) as shop:
                report(f"{name}: the cluster is set up")
                drills[name](shop)
                shop.check()
            report(f"{name}: passed")
        except Exception:  # noqa: BLE001
            report(f"{name}: FAILED\n{traceback.format_exc()}")
            failed.append(name)
    if kills:
        print(unattended.summarize(kills, options.interval))
    if failed:
        print(f"failed: {', '.join(failed)}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
