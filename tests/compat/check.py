#!/usr/bin/env python3
"""Checks that programs written for the latest release still work. See docs/compatibility.md."""

import argparse
import json
import re
import subprocess
import sys
from pathlib import Path

import http_api
import promises
import references

ROOT = Path(__file__).resolve().parents[2]
RELEASED = ROOT / "tests/compat/release.xz"
ROUTE_TABLE = ROOT / "node/http/src/routes.rs"
RUNNER = ROOT / "tests/run"
LATEST_RELEASE = re.compile(r"(?<=^latest_release=)\w+", re.MULTILINE)
VERSION = re.compile(r'^version = "(.*)"', re.MULTILINE)


def run(*command: str) -> str:
    return subprocess.check_output(command, cwd=ROOT, text=True)


def build_programs() -> list[Path]:
    """Makes the test build, which other checks share."""
    output = run("cargo", "test", "--workspace", "--locked", "--no-run", "--message-format=json-render-diagnostics")
    built = (message for message in map(json.loads, output.splitlines()) if message.get("executable"))
    return [Path(each["executable"]) for each in built if each["target"]["kind"] == ["bin"] and not each["profile"]["test"]]


def describe() -> promises.Promises:
    shapes = references.describe_routes(ROUTE_TABLE.read_text()) | references.describe_pages(ROOT / "docs")
    for program in build_programs():
        shapes |= references.describe_program(program)
        if program.name == "marquee":
            shapes |= http_api.describe(http_api.fetch_document(program))
    return shapes


def latest_release() -> str:
    [release] = LATEST_RELEASE.findall(RUNNER.read_text())
    return str(release)


def check() -> None:
    if found := promises.violations(promises.read(RELEASED), describe(), (ROOT / "docs/changelog.md").read_text()):
        sys.exit("\n".join(found))
    print(f"compatible with {latest_release()}")


def require_new_version(manifest: str, released_manifest: str) -> None:
    """Operators tell old nodes from new ones by their version."""
    [version] = VERSION.findall(manifest)
    if version in VERSION.findall(released_manifest):
        sys.exit(f"the latest release already has version {version}; raise it in Cargo.toml")


def record() -> None:
    if run("git", "status", "--porcelain"):
        sys.exit("cannot record a release with uncommitted changes")
    require_new_version((ROOT / "Cargo.toml").read_text(), run("git", "show", f"{latest_release()}:Cargo.toml"))
    promises.write(describe(), RELEASED)
    RUNNER.write_text(LATEST_RELEASE.sub(run("git", "rev-parse", "HEAD")[:7], RUNNER.read_text()))
    print(f"recorded {latest_release()} as the latest release")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--record", action="store_true", help="record the current commit as the latest release")
    (record if parser.parse_args().record else check)()
