#!/usr/bin/env python3
"""Measures what a busy on-sale costs a node, and prints a Markdown table. Linux only; see simulations/README.md.

The exit status is 1 if a measurement fails or finds a wrong result. A missed target is printed in bold, but does not
change the status.
"""

import argparse
import math
import resource
import sys
from collections.abc import Callable
from pathlib import Path

import baskets
import doors
import instructions
import order_import
import pages
import purchases
import real_purchase
import references
import regions
import renewals
import rush
import scaling
import seats
import specification
import spread
import storefront
from figures import BenchmarkError, Figures, Run, Table, Unavailable

BENCHMARKS: dict[str, Callable[[Run], Figures]] = {
    "purchase": purchases.measure_cpu,
    "real": real_purchase.measure_real_purchase,
    "instructions": instructions.count_instructions,
    "batched": instructions.count_batched_instructions,
    "basket": baskets.compare_with_single_purchases,
    "disk": purchases.measure_disk,
    "postgres": purchases.compare_with_postgres,
    "etcd": references.measure_etcd,
    "calls": purchases.count_commands_and_calls,
    "pages": pages.measure_pages,
    "specification": specification.measure_specification,
    "mix": specification.measure_cost,
    "storefront": storefront.measure_storefront,
    "streams": seats.measure_streams,
    "stadium": seats.measure_stadium,
    "mail": purchases.measure_mail,
    "import": order_import.measure_import,
    "renewals": renewals.measure_preparation,
    "doors": doors.measure_refresh,
    "wan": regions.measure_browser_purchase,
    "overload": purchases.measure_overload,
    "rush": rush.check_rush,
    "scaling": scaling.check_scaling,
    "spread": spread.check_spread,
}
# These compare with another system instead of the baseline.
REFERENCES = {"postgres", "etcd"}
# These pass or fail, so they run once and without the baseline.
CLUSTER_TESTS = {"rush", "scaling", "spread"}


def main() -> int:
    options = parse_arguments()
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    tools = options.marquee.parent
    current = Run(options.marquee, tools, options.scale, is_baseline=False)
    baseline = options.baseline and Run(options.baseline, tools, options.scale, is_baseline=True)
    table = Table()
    if options.scale != 1:
        table.notes.append(f"Sizes and durations are scaled by {options.scale:g}, so the targets do not apply.")
    has_failed = False
    for name in options.only or BENCHMARKS:
        runs = [current, baseline] if baseline and name not in REFERENCES | CLUSTER_TESTS else [current]
        turns = 1 if name in CLUSTER_TESTS else options.turns
        try:
            for turn in range(turns):
                print(f"{name}: turn {turn + 1} of {turns}", file=sys.stderr)
                # Alternate the order, so that a machine that speeds up or slows down favors neither binary.
                for run in reversed(runs) if turn % 2 else runs:
                    table.add(run, BENCHMARKS[name](run))
        except Unavailable as reason:
            table.notes.append(f"Skipped `{name}`: {reason}.")
        except (BenchmarkError, OSError) as error:
            has_failed = True
            details = "\n".join([str(error), *getattr(error, "__notes__", [])])
            print(f"{name} failed with {run.marquee}: {details}", file=sys.stderr)
            table.notes.append(f"**`{name}` failed** with `{run.marquee}` in turn {turn + 1}.")
    print(table.markdown(has_baseline=bool(baseline)))
    return int(has_failed)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("marquee", type=existing_file, help="the binary; `simulate` must be beside it")
    parser.add_argument("--baseline", type=existing_file, help="another `marquee` binary to compare with, in turns")
    parser.add_argument("--turns", type=int, default=5, help="report the median of this many runs (default: 5)")
    parser.add_argument("--only", action="append", choices=BENCHMARKS, help="run this benchmark; may be repeated")
    parser.add_argument("--scale", type=float, default=1.0, help="multiply sizes and durations by this (default: 1)")
    options = parser.parse_args()
    if options.turns < 1 or not 0 < options.scale < math.inf:
        parser.error("--turns and --scale must be positive")
    return options


def existing_file(text: str) -> Path:
    if not Path(text).is_file():
        raise argparse.ArgumentTypeError(f"{text} is not a file")
    return Path(text).absolute()


if __name__ == "__main__":
    sys.exit(main())
