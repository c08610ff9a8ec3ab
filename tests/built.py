#!/usr/bin/env python3
"""Follows the JSON messages of a Cargo build, which may still be running.

    tests/built.py MESSAGES wait [PROGRAM]                    waits for one program, or for the whole build
    tests/built.py MESSAGES test RUNNER... -- [ARGUMENT...]   runs each test executable as soon as it can run
"""

import json
import os
import subprocess
import sys
import time
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[1]
POLL_SECONDS = 0.5


class Executable(NamedTuple):
    path: Path
    package_folder: Path
    is_test: bool


def follow_lines(file: Path) -> Iterator[bytes]:
    with file.open("rb") as stream:
        line = b""
        while True:
            line += stream.readline()
            if line.endswith(b"\n"):
                yield line
                line = b""
            else:
                time.sleep(POLL_SECONDS)


def built_executables(messages: Path) -> Iterator[Executable]:
    """Ends with the build, and exits if the build fails."""
    # Procedural macros may print lines of their own.
    for message in (json.loads(line) for line in follow_lines(messages) if line.startswith(b'{"reason":')):
        if message["reason"] == "build-finished":
            if not message["success"]:
                sys.exit("the build failed")
            return
        if message.get("executable"):
            yield Executable(Path(message["executable"]), Path(message["manifest_path"]).parent, message["profile"]["test"])


def declared_programs(package_folder: Path) -> set[str]:
    manifest = tomllib.loads((package_folder / "Cargo.toml").read_text())
    return {program["name"] for program in manifest.get("bin", [])}


def runnable_tests(messages: Path) -> Iterator[Executable]:
    """Cargo may finish a test before the programs of its package, which the test runs."""
    programs: set[str] = set()
    waiting: list[Executable] = []
    for executable in built_executables(messages):
        if executable.is_test:
            waiting.append(executable)
        else:
            programs.add(executable.path.name)
        for test in [each for each in waiting if declared_programs(each.package_folder) <= programs]:
            waiting.remove(test)
            yield test
    yield from waiting


def wait(messages: Path, program: str | None) -> None:
    is_built = any(not each.is_test and each.path.name == program for each in built_executables(messages))
    if program and not is_built:
        sys.exit(f"the build has no program {program}")


def run_tests(messages: Path, runner: list[str], arguments: list[str]) -> None:
    """Runs them as Cargo would. `cargo test` itself would wait for the build's lock."""
    environment = tomllib.loads((ROOT / ".cargo/config.toml").read_text())["env"] | dict(os.environ)
    failed = []
    for test in runnable_tests(messages):
        environment["CARGO_MANIFEST_DIR"] = str(test.package_folder)
        if subprocess.run([*runner, test.path, *arguments], cwd=test.package_folder, env=environment, check=False).returncode:
            failed.append(test.path.name)
    if failed:
        sys.exit(f"these test executables failed: {', '.join(failed)}")


def main(arguments: list[str]) -> None:
    match arguments:
        case [messages, "wait"]:
            wait(Path(messages), None)
        case [messages, "wait", program]:
            wait(Path(messages), program)
        case [messages, "test", *command] if "--" in command:
            end = command.index("--")
            run_tests(Path(messages), command[:end], command[end + 1 :])
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
