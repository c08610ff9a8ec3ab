#!/usr/bin/env python3
"""Checks the Stripe adapter's requests against the endpoints and parameter types of Stripe's own SDK.

    tests/prepare stripe
    MARQUEE_STRIPE_LOG=/tmp/requests.json cargo test --workspace --lib every_request_pins_its_api_version
    tests/counterparts/stripe_requests.py /tmp/requests.json

The SDK is generated from Stripe's API specification. It has the names, types, enumerations and required parameters,
but no lengths and no rules that combine parameters.
"""

import ast
import functools
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl

CHECKOUT = Path(__file__).absolute().parents[2]
ADAPTER = CHECKOUT / "node/payments/src/stripe"
SDKS = CHECKOUT / "tests/output/tools/stripe"
# The adapter repeats a request without this parameter if the pinned version rejects it, so the newest SDK judges it.
NEWER_PARAMETER = "managed_payments"
FORM_PATTERNS = {"int": r"-?\d+", "float": r"-?\d+(\.\d+)?", "bool": "true|false", "str": "(?s).*"}


class Form(dict[str, Any]):
    """Decodes Stripe's notation for nested parameters. A list is a form whose keys are numbers."""

    def __init__(self, encoded: str = "") -> None:
        for name, value in parse_qsl(encoded, keep_blank_values=True):
            *parents, last = name.replace("]", "").split("[")
            form = functools.reduce(lambda form, key: form.setdefault(key, Form()), parents, self)
            form[last or str(len(form))] = value


class Parameters:
    """The typed dictionaries that describe one endpoint's parameters."""

    def __init__(self, file: Path) -> None:
        self._classes = [node for node in ast.parse(file.read_text()).body if isinstance(node, ast.ClassDef)]

    def errors(self, values: dict[str, Any]) -> list[str]:
        return list(self._check_fields(self._classes[0], values, ""))

    def _check_fields(self, definition: ast.ClassDef, values: dict[str, Any], path: str) -> Iterator[str]:
        fields = {ast.unparse(node.target): node.annotation for node in definition.body if isinstance(node, ast.AnnAssign)}
        for name in values.keys() - fields.keys():
            yield f"{path}/{name} is unknown"
        for name, annotation in fields.items():
            if name in values:
                yield from self._check(annotation, values[name], f"{path}/{name}", isinstance(values, Form))
            elif not ast.unparse(annotation).startswith("NotRequired["):
                yield f"{path}/{name} is missing"

    def _check(self, annotation: ast.expr, value: Any, path: str, is_form: bool) -> Iterator[str]:
        def check_any(*options: ast.expr) -> list[str]:
            return min((list(self._check(option, value, path, is_form)) for option in options), key=len)

        match annotation:
            case ast.Constant(str(quoted)):
                yield from check_any(ast.parse(quoted, mode="eval").body)
            case ast.BinOp(left, ast.BitOr(), right):
                yield from check_any(right, left)
            case ast.Subscript(ast.Name("Union"), ast.Tuple(options)):
                yield from check_any(*options)
            case ast.Subscript(ast.Name("NotRequired" | "Optional"), inner):
                yield from check_any(inner)
            case ast.Subscript(ast.Name("Literal"), listed):
                allowed = ast.literal_eval(listed)
                if value not in (allowed if isinstance(allowed, tuple) else (allowed,)):
                    yield f"{path} cannot be {value!r}"
            case ast.Subscript(ast.Name("List"), item) if is_list(value):
                for element in value.values() if is_form else value:
                    yield from self._check(item, element, path, is_form)
            case ast.Subscript(ast.Name("Dict"), ast.Tuple([_, item])) if isinstance(value, dict):
                for key, element in value.items():
                    yield from self._check(item, element, f"{path}/{key}", is_form)
            case ast.Name(name) if name in FORM_PATTERNS and not isinstance(value, dict):
                if not (re.fullmatch(FORM_PATTERNS[name], value) if is_form else type(value).__name__ == name):
                    yield f"{path} must be {name}, not {value!r}"
            case ast.Name(name) if isinstance(value, dict) and name not in FORM_PATTERNS:
                definition = next(node for node in self._classes if node.name == name)
                yield from self._check_fields(definition, value, path)
            case _:
                yield f"{path} must be {ast.unparse(annotation)}, not {value!r}"


def is_list(value: object) -> bool:
    return isinstance(value, list) or (isinstance(value, Form) and all(key.isdigit() for key in value))


class Sdk:
    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self.api_version = re.findall(r'CURRENT = "(.*)"', (directory / "stripe/_api_version.py").read_text())[0]
        self._services = [file.read_text() for file in directory.glob("stripe/**/_*_service.py")]
        self.parameters = functools.cache(self._find_parameters)

    def _find_parameters(self, method: str, path: str) -> Parameters | None:
        """Returns `None` if there is no such endpoint."""
        found = []
        for source in self._services:
            for function in source.split("    def ")[1:]:
                call = re.search(rf'self\._request\(\s*"{method.lower()}",\s*"([^"]+)"', function)
                if call and re.fullmatch(path_pattern(call[1]), path):
                    name = re.findall(r'params: (?:Optional\[\s*)?"(\w+)"', function)[0]
                    module = re.findall(rf"from ([\w.]+) import \(?\s*{name}\b", source)[0]
                    found.append((call[1].count("{"), self._directory / f"{module.replace('.', '/')}.py"))
        # /v1/payment_intents/search is not the intent with the id "search".
        return Parameters(min(found)[1]) if found else None


def path_pattern(template: str) -> str:
    return re.sub(r"{\w*}", "[^/]+", template)


def check_request(request: dict[str, Any], sdks: dict[str, Sdk]) -> list[str]:
    if request["version"] not in sdks:
        return [f"tests/prepare installs no SDK for the API version {request['version']}"]
    method, path = request["method"], request["path"]
    values = json.loads(request["body"]) if path.startswith("/v2/") else Form(request["query"] or request["body"])
    errors = []
    for version in {request["version"], max(sdks)} if NEWER_PARAMETER in values else [request["version"]]:
        parameters = sdks[version].parameters(method, path)
        if not parameters:
            return ["there is no such endpoint"]
        errors += [
            error
            for error in parameters.errors(values)
            if error.startswith(f"/{NEWER_PARAMETER}") == (version != request["version"])
        ]
    return errors


def find_untested(requests: list[dict[str, Any]]) -> Iterator[str]:
    """Lists the paths and the form parameters in the adapter's source that no request has."""
    sent = {name for request in requests for name, _ in parse_qsl(request["query"] or request["body"])}
    for file in sorted(set(ADAPTER.glob("*.rs")) - {ADAPTER / "tests.rs"}):
        source = file.read_text().partition("#[cfg(test)]\nmod tests {")[0]
        for path in re.findall(r'"(/v[12]/(?!webhooks/)[^"?]+)', source):
            if not any(re.fullmatch(path_pattern(path), request["path"]) for request in requests):
                yield f"{file.name}: no request has the path {path}"
        for name in re.findall(r'(?:append_pair|\W)\(\s*"([a-z_]+(?:\[\w*\])*)",(?!.*=>)', source):
            if name not in sent:
                yield f"{file.name}: no request has the parameter {name}"


def main(log: Path) -> None:
    requests = json.loads(log.read_text())
    sdks = {sdk.api_version: sdk for sdk in (Sdk(package.parent) for package in SDKS.glob("*/stripe"))}
    errors = set(find_untested(requests))
    for request in requests:
        errors |= {f"{request['method']} {request['path']}: {error}" for error in check_request(request, sdks)}
    if errors:
        sys.exit("\n".join(sorted(errors)))
    print(f"{len(requests)} requests match Stripe's SDKs for {' and '.join(sorted(sdks))}")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
