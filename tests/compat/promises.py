"""Lists of what a release promises to programs, and their comparison."""

import lzma
from pathlib import Path

# Ends the name of a list of things that a program must supply. Such a list may shrink, but not grow.
REQUIRES = " requires"

# Maps the name of a route, field, flag or setting to its type or value.
Promises = dict[str, str]


def write(promises: Promises, file: Path) -> None:
    lines = sorted(f"{name}\t{shape}\n" for name, shape in promises.items())
    file.write_bytes(lzma.compress("".join(lines).encode()))


def read(file: Path) -> Promises:
    rows = (line.split("\t") for line in lzma.decompress(file.read_bytes()).decode().splitlines())
    return {name: shape for name, shape in rows}


def changed_shapes(released: Promises, current: Promises) -> dict[str, str]:
    """Maps the name of each incompatible shape to a description of the change."""
    changes = {}
    for name, before in released.items():
        after = current.get(name)
        if after is None:
            changes[name] = "removed"
        elif name.endswith(REQUIRES):
            if added := set(after.split()) - set(before.split()):
                changes[name] = f"now also {', '.join(sorted(added))}"
        elif after != before:
            changes[name] = f"was `{before}`, is `{after}`"
    return changes


def listed_changes(changelog: str) -> set[str]:
    """The names in the first column of the tables in the changelog's newest section."""
    section = changelog.partition("\n## ")[2].partition("\n## ")[0]
    cells = (line.split("|")[1] for line in section.splitlines() if line.startswith("|"))
    return {name for cell in cells for name in cell.split("`")[1::2]}


def violations(released: Promises, current: Promises, changelog: str) -> list[str]:
    listed = listed_changes(changelog)
    return [
        f"{name}: {change}; undo this, or list it with its upgrade step in docs/changelog.md"
        for name, change in sorted(changed_shapes(released, current).items())
        if name not in listed
    ]
