"""Commands and flags from `--help`; routes from the route table; error codes and settings from the reference pages.

Other tests keep these pages equal to the code.
"""

import re
import subprocess
import tomllib
from pathlib import Path

from http_api import route_name
from promises import REQUIRES


def describe_program(program: Path, *subcommand: str) -> dict[str, str]:
    text = subprocess.check_output([program, *subcommand, "--help"], env={"COLUMNS": "10000"}, text=True)
    shapes = describe_help(" ".join([program.name, *subcommand]), text)
    lists = re.findall(r"^(?:Commands|Inspect|Change|Recover):\n((?:  .*\n)+)", text, re.MULTILINE)
    for name in re.findall(r"^  (\S+)", "".join(lists), re.MULTILINE):
        if name != "help":
            shapes |= describe_program(program, *subcommand, name)
    return shapes


def describe_help(command: str, text: str) -> dict[str, str]:
    usage = text.partition("Usage: ")[2].partition("\n")[0]
    # The first flag of `<--one|--other>` stands for the group.
    required = re.findall(r"(?<= )<?--[\w-]+|<COMMAND>", usage)
    shapes = {command: ""}
    position = 0
    entries = re.split(r"^(?:  (-\w), | {6}(?=--)|  (?=[<[]))(\S+)( [<[]\S+)?", text, flags=re.MULTILINE)[1:]
    for short, name, value, details in zip(*(entries[start::4] for start in range(4)), strict=True):
        if not name.startswith("--"):
            position += 1
            required += [f"#{position}"] * name.startswith("<")
            name = f"#{position}"
        shapes[f"{command} {name}"] = "takes a value" if value else ""
        for alias in filter(None, [short, *re.findall(r"\[env:\s+(\w+)=", details)]):
            shapes[f"{command} {alias}"] = name
        choices = re.findall(r"^ +- ([\w-]+)", details.partition("Possible values:")[2], re.MULTILINE)
        choices += re.findall(r"[\w-]+", "".join(re.findall(r"\[possible\s+values:([^]]*)]", details)))
        shapes |= {f"{command} {name} = {choice}": "" for choice in choices}
    return shapes | {command + REQUIRES: " ".join(required)}


def describe_routes(table: str) -> dict[str, str]:
    return {route_name(*route): "" for route in re.findall(r'^ +([A-Z]+) +"(/[^"]*)"', table, re.MULTILINE)}


def describe_pages(docs: Path) -> dict[str, str]:
    def rows(page: str, pattern: str) -> list[tuple[str, str]]:
        return re.findall(rf"^\| {pattern}", (docs / page).read_text(), re.MULTILINE)

    errors = rows("errors.md", r"`([\w-]+)` \| (\d+) ")
    settings = rows("configuration.md", r"`([^`]+)` \|.*<br>\w+: `(.*)` \|$")
    shapes = {f"error {code}": status for code, status in errors}
    for name, sample in settings:
        shapes[f"setting {name}"] = type(tomllib.loads(f"value = {sample}")["value"]).__name__
    return shapes
