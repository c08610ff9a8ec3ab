"""The public paths and shapes of the workspace's libraries, from rustdoc's JSON."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator
from typing import NamedTuple

from promises import MEMBERS, REQUIRES, Promises
from rust_syntax import Printer, untag
from workspace import Json

# A function or macro can have the same name as a module or type.
SUFFIXES = {"function": "()", "macro": "!", "proc_macro": "!"}
# Stands for a type that has no released path. It may be renamed or exported.
UNNAMED = "{unreleased}"
# A program cannot call `Drop`, and macros generate the others for their own use.
IGNORED = re.compile(r"\b(drop::Drop|__path_|__dev::|StructuralPartialEq|TrivialClone)")


class Item(NamedTuple):
    """An id is valid only within the JSON of one crate."""

    crate: str
    id: int


def describe(crates: list[Json], released_names: Collection[str] = ()) -> Promises:
    """`released_names` are a release's main paths. An item that has one keeps it as its name, even if it has moved."""
    api = Api(crates, released_names)
    paths = {path: api.names[item] for item, paths in api.paths.items() for path in paths}
    shapes = {name + suffix: shape for item, name in api.names.items() for suffix, shape in api.shapes(item)}
    return Promises(paths, shapes | dict(shape for crate in api.crates for shape in api.trait_impls(crate)))


class Api:
    def __init__(self, crates: list[Json], released_names: Collection[str]) -> None:
        self.released_names = released_names
        self.crates = {crate["index"][str(crate["root"])]["name"]: crate for crate in crates}
        self.definitions = {
            (summary["kind"], *summary["path"]): Item(name, int(key))
            for name, crate in self.crates.items()
            for key, summary in crate["paths"].items()
            if summary["crate_id"] == 0
        }
        self.impl_blocks: dict[Item, Json] = {}
        self.paths: dict[Item, list[str]] = defaultdict(list)
        for name, crate in self.crates.items():
            self.walk(Item(name, crate["root"]), name)
        self.names = {item: self.main_path(item) for item in self.paths}

    def walk(self, item: Item, path: str, ancestors: tuple[Item, ...] = ()) -> None:
        self.paths[item].append(path)
        if item not in ancestors:
            for name, child in self.children(item).items():
                self.walk(child, f"{path}::{name}", (*ancestors, item))

    def main_path(self, item: Item) -> str:
        """For a new item, takes the path that is most like the place of the definition."""
        owner = self.impl_blocks.get(item, {}).get("for", {}).get("resolved_path", {"id": item.id})
        defined = set(self.crates[item.crate]["paths"].get(str(owner["id"]), {}).get("path", [item.crate]))

        def rank(path: str) -> tuple[bool, int, str]:
            return path not in self.released_names, len(set(path.rstrip("()!").split("::")) - defined), path

        return min(self.paths[item], key=rank)

    def children(self, item: Item, importers: tuple[Item, ...] = ()) -> dict[str, Item]:
        """The names below a module, type or trait. Explicit names shadow those of glob imports."""
        inner = self.inner(item)[1]
        ids = inner.get("items", []) + inner.get("variants", [])
        for block in self.impls(item):
            if not block["trait"]:
                ids += block["items"]
                self.impl_blocks |= {Item(item.crate, member): block for member in block["items"]}
        globbed: dict[str, Item] = {}
        explicit: dict[str, Item] = {}
        for child in (Item(item.crate, child_id) for child_id in ids):
            name, (kind, details) = self.json(child)["name"], self.inner(child)
            if kind == "use":
                name, child = details["name"], self.resolve(Item(item.crate, details["id"]))
            if details.get("is_glob"):
                globbed |= {} if child in importers else self.children(child, (*importers, item))
            elif not details.get("is_stripped") and not IGNORED.match(name):
                explicit[name + SUFFIXES.get(self.inner(child)[0], "")] = child
        return globbed | explicit

    def shapes(self, item: Item) -> Iterator[tuple[str, str]]:
        """Yields a suffix for the item's name, and a shape, for each thing that a program can rely on."""
        kind, inner = self.inner(item)
        printer = Printer(lambda target: self.name_of(Item(item.crate, target)))
        context = ""
        if block := self.impl_blocks.get(item):
            printer.self_type = printer.type(block["for"])
            context = printer.generics(block["generics"])
        generics = context + (printer.generics(inner["generics"]) if "generics" in inner else "")
        match kind:
            case "function":
                yield "", f"{'async ' * inner['header']['is_async']}fn{generics}{printer.signature(inner['sig'])}"
                if inner["header"]["is_const"]:
                    yield " const", ""
            case "constant" | "static" | "type_alias" | "assoc_const":
                yield "", f"{kind}{generics} {printer.type(inner['type'])}"
            case "assoc_type":
                yield "", f"type{generics}: {printer.bounds(inner['bounds'])}"
            case "trait":
                yield "", f"trait {self.names[item]}{generics}: {printer.bounds(inner['bounds'])}"
                yield REQUIRES, " ".join(name for name, each in self.children(item).items() if self.is_required(each))
                if inner["is_dyn_compatible"]:
                    yield " dyn", ""
            case "variant":
                yield "", kind
                yield from self.members(item, printer)
            case "struct" | "enum":
                yield "", f"{kind} {self.names[item]}{generics}"
                yield from self.members(item, printer)
                # rustdoc lists no auto traits for a hidden type, so only an explicit denial counts.
                denied = {block["trait"]["path"] for block in self.impls(item) if block["is_negative"]}
                yield from ((f" impl {trait}", "") for trait in {"Send", "Sync"} - denied)

    def members(self, item: Item, printer: Printer) -> Iterator[tuple[str, str]]:
        inner = self.inner(item)[1]
        match untag(inner.get("kind", "enum")):
            case "enum", _:
                form, ids, is_complete = "enum", inner["variants"], True
            case "tuple", fields:
                form, ids, is_complete = "tuple", [each for each in fields if each is not None], None not in fields
            case _, None:
                form, ids, is_complete = "unit", [], True
            case _, named:
                form, ids, is_complete = "fields", named["fields"], not named["has_stripped_fields"]
        members = [self.json(Item(item.crate, member)) for member in ids]
        if is_complete and "non_exhaustive" not in self.json(item)["attrs"]:
            yield MEMBERS, " ".join([form, *sorted(member["name"] for member in members)])
        if form != "enum":
            yield from ((f".{field['name']}", printer.type(field["inner"]["struct_field"])) for field in members)

    def trait_impls(self, crate: str) -> Iterator[tuple[str, str]]:
        printer = Printer(lambda target: self.name_of(Item(crate, target)))
        for entry in self.crates[crate]["index"].values():
            block = entry["inner"].get("impl")
            if not block or not block["trait"] or block["blanket_impl"] or block["is_synthetic"] or entry["crate_id"]:
                continue
            printer.self_type = printer.type(block["for"])
            name = f"{printer.self_type} impl {printer.path(block['trait'])}"
            types = sorted(
                f"{member['name']} = {printer.type(member['inner']['assoc_type']['type'])};"
                for member in (self.json(Item(crate, member_id)) for member_id in block["items"])
                if "assoc_type" in member["inner"]
            )
            if UNNAMED not in name and not IGNORED.search(name):
                yield name, printer.generics(block["generics"]) + " ".join(types)

    def impls(self, item: Item) -> list[Json]:
        return [self.inner(Item(item.crate, block))[1] for block in self.inner(item)[1].get("impls", [])]

    def is_required(self, member: Item) -> bool:
        kind, inner = self.inner(member)
        return not inner[{"function": "has_body", "assoc_const": "value", "assoc_type": "type"}[kind]]

    def name_of(self, item: Item) -> str:
        summary = self.crates[item.crate]["paths"].get(str(item.id))
        if summary and summary["path"][0] not in self.crates:
            return "::".join(summary["path"])
        name = self.names.get(self.resolve(item), UNNAMED)
        return name if name in self.released_names or not self.released_names else UNNAMED

    def resolve(self, item: Item) -> Item:
        """Follows a reference into another crate of the workspace."""
        summary = self.crates[item.crate]["paths"].get(str(item.id))
        return self.definitions.get((summary["kind"], *summary["path"]), item) if summary else item

    def inner(self, item: Item) -> tuple[str, Json]:
        kind, inner = untag(self.json(item)["inner"])
        return kind, inner if isinstance(inner, dict) else {}

    def json(self, item: Item) -> Json:
        found: Json = self.crates[item.crate]["index"].get(str(item.id), {"inner": "external"})
        return found
