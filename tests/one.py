#!/usr/bin/env python3
"""Runs the Rust tests that match a filter, and builds only their targets. `tests/run one` calls it."""

import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[1]
# An attribute whose name ends in `test`, any further attributes, and the function's name.
TEST = re.compile(r"^\s*#\[[\w:]*test\b.*\n(?:\s*#\[.*\n)*\s*(?:async )?fn (\w+)", re.MULTILINE)


class Target(NamedTuple):
    package: str
    kind: str
    name: str
    source: Path

    def arguments(self) -> list[str]:
        # With `--workspace`, targets share their dependencies' features, but `--lib` would select every library.
        if self.kind == "test":
            return ["--workspace", "--test", self.name]
        return ["--package", self.package, "--lib"]


def list_targets() -> list[Target]:
    metadata = json.loads(subprocess.check_output(["cargo", "metadata", "--no-deps", "--format-version=1"], cwd=ROOT))
    return [
        Target(package["name"], target["kind"][0], target["name"], Path(target["src_path"]))
        for package in metadata["packages"]
        for target in package["targets"]
        if target["test"] and target["kind"][0] in ("lib", "proc-macro", "test")
    ]


def test_names(target: Target) -> Iterable[str]:
    """Derives the names from the files, so that nothing is built. An inline module counts as `tests`."""
    folder = target.source.parent
    files = folder.rglob("*.rs") if target.source.stem in ("lib", "main") else [target.source]
    for file in files:
        modules = [part for part in file.relative_to(folder).with_suffix("").parts if part != "mod"]
        modules = [] if file == target.source else modules
        text = file.read_text()
        inline = ["tests"] if "mod tests {" in text else []
        yield from ("::".join([*modules, *inline, name]) for name in TEST.findall(text))


def select(targets: list[Target], test_filter: str) -> list[Target]:
    return [target for target in targets if any(test_filter in name for name in test_names(target))]


def use_own_build_directory() -> None:
    """Other builds are not incremental, and `.ci/build` discards the crates that it has not linted."""
    shared = ROOT / os.environ.get("CARGO_TARGET_DIR", "target")
    own = shared / "one"
    if (shared / "debug").is_dir() and not own.exists():
        # The copy saves compiling the dependencies again. The rename keeps an interrupted copy from being used.
        with tempfile.TemporaryDirectory(dir=shared) as partial:
            copy = Path(partial, "one", "debug")
            copy.mkdir(parents=True)
            folders = [folder for name in (".fingerprint", "build", "deps") if (folder := shared / "debug" / name).is_dir()]
            for folder in folders:
                subprocess.run(["cp", "--archive", "--reflink=auto", folder, copy], check=True)
            copy.parent.rename(own)
    os.environ |= {"CARGO_TARGET_DIR": str(own), "CARGO_INCREMENTAL": "1"}


def main(test_filter: str, *harness_arguments: str) -> int:
    targets = select(list_targets(), test_filter)
    if not targets:
        sys.exit(f"no Rust test has {test_filter!r} in its name, such as `holds::` or a part of a function's name")
    use_own_build_directory()
    commands = [["test", *target.arguments(), "--", test_filter, *harness_arguments] for target in targets]
    if any(target.name == "e2e" for target in targets):
        # These tests start the program. Selecting their target too gives it the features of the test build.
        subprocess.run(["cargo", "build", "--locked", "--workspace", "--bin=marquee", "--test=e2e"], cwd=ROOT, check=True)
    return max(subprocess.run(["cargo", "--locked", *command], cwd=ROOT, check=False).returncode for command in commands)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("usage: tests/run one FILTER [ARGUMENT...]")
    sys.exit(main(*sys.argv[1:]))
