"""Prints rustdoc's types and signatures much as Rust does, but without parameter names."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any

from workspace import Json


def untag(value: Json | str) -> tuple[str, Any]:
    """Splits a serialized Rust enum into its variant and its content."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def angled(parts: Iterable[str]) -> str:
    return f"<{text}>" if (text := ", ".join(parts)) else ""


@dataclass
class Printer:
    name_of: Callable[[int], str]
    self_type: str = "Self"

    def type(self, value: Json | None) -> str:
        match untag(value or {"tuple": []}):
            case "generic", "Self":
                return self.self_type
            case "generic" | "primitive" | "lifetime" | "outlives" | "use", name:
                return str(name)
            case "resolved_path", path:
                return self.path(path)
            case "type", inner:
                return self.type(inner)
            case "const" | "constant", constant:
                return str(constant["expr"])
            case "tuple", types:
                return f"({', '.join(map(self.type, types))})"
            case "slice", inner:
                return f"[{self.type(inner)}]"
            case "array", array:
                return f"[{self.type(array['type'])}; {array['len']}]"
            case "borrowed_ref", {"lifetime": lifetime, "is_mutable": is_mutable, "type": inner}:
                return f"&{f'{lifetime} ' if lifetime else ''}{'mut ' * is_mutable}{self.type(inner)}"
            case "function_pointer", pointer:
                return f"fn{self.signature(pointer['sig'])}"
            case "impl_trait" | "constraint", bounds:
                return f"impl {self.bounds(bounds)}"
            case "equality", term:
                return self.type(term)
            case "trait_bound", bound:
                return ("?" if bound["modifier"] == "maybe" else "") + self.path(bound["trait"])
            case "dyn_trait", {"traits": traits, "lifetime": lifetime}:
                names = sorted(self.path(bound["trait"]) for bound in traits)
                return f"dyn {' + '.join(filter(None, [*names, lifetime]))}"
            case "qualified_path", path:
                return f"{self.type(path['self_type'])}::{path['name']}"
        raise ValueError(f"unsupported type in a public signature: {value}")

    def path(self, path: Json) -> str:
        name = self.name_of(path["id"])
        match untag(path["args"] or "none"):
            case "angle_bracketed", {"args": arguments, "constraints": constraints}:
                bindings = (f"{each['name']} = {self.type(each['binding'])}" for each in constraints)
                return name + angled([*map(self.type, arguments), *bindings])
            case "parenthesized", {"inputs": inputs, "output": output}:
                return f"{name}{self.type({'tuple': inputs})} -> {self.type(output)}"
        return name

    def bounds(self, bounds: list[Json]) -> str:
        return " + ".join(sorted(map(self.type, bounds)))

    def signature(self, signature: Json) -> str:
        inputs = ("self: " * (name == "self") + self.type(value) for name, value in signature["inputs"])
        return f"({', '.join(inputs)}) -> {self.type(signature['output'])}"

    def generics(self, generics: Json) -> str:
        """A bound prints the same beside its parameter and in a `where` clause."""
        parameters, bounds = [], []
        for parameter in generics["params"]:
            name, (kind, details) = parameter["name"], untag(parameter["kind"])
            if details.get("is_synthetic"):
                continue
            default = self.type(details["default"]) if kind == "type" and details["default"] else None
            parameters.append(f"{name} = {default}" if default else name)
            bounds += [f"{name}: {self.type(bound)}" for bound in details.get("bounds", [])]
        for _kind, clause in map(untag, generics["where_predicates"]):
            bounds += [f"{self.type(clause['type'])}: {self.type(bound)}" for bound in clause.get("bounds", [])]
        return angled(parameters + sorted(bounds))
