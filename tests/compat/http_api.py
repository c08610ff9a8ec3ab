"""The operations and fields of the HTTP API, from a node's OpenAPI document."""

import http.client
import json
import re
import subprocess
import tempfile
from collections import defaultdict
from contextlib import closing
from pathlib import Path
from typing import Any

from promises import REQUIRES

Json = dict[str, Any]


def fetch_document(marquee: Path) -> Json:
    with tempfile.TemporaryDirectory() as folder:
        arguments = ["demo", "--single", "--empty", "--json", "--listen=127.0.0.1:0", f"--data={folder}/data"]
        with subprocess.Popen([marquee, *arguments], stdout=subprocess.PIPE) as node:
            try:
                if not node.stdout or not (ready := node.stdout.readline()):
                    raise SystemExit("cannot fetch the OpenAPI document: the node did not start")
                host = json.loads(ready)["nodes"][0]["http"].removeprefix("http://")
                with closing(http.client.HTTPConnection(host, timeout=120)) as connection:
                    connection.request("GET", "/openapi.json")
                    document: Json = json.load(connection.getresponse())
                    return document
            finally:
                node.kill()


def route_name(method: str, path: str) -> str:
    """The names of path parameters are not part of a URL."""
    return f"{method.upper()} {re.sub(r'{[^}]*}', '{}', path)}"


def describe(document: Json) -> dict[str, str]:
    shapes: dict[str, set[str]] = defaultdict(set)

    def resolve(value: Json) -> Json:
        if "$ref" in value:
            section, name = value["$ref"].split("/")[-2:]
            value = document["components"][section][name]
        return value

    def visit(direction: str, name: str, schema: Json) -> None:
        """A request may not require more than it did, and a response may not guarantee less."""
        key, types = f"{direction} {name}", schema.get("type", [])
        shapes[key] |= {types} if isinstance(types, str) else set(types)
        if component := schema.get("$ref", "").rpartition("/")[2]:
            shapes[key].add(component)
            if f"{direction} {component}" not in shapes:
                visit(direction, component, resolve(schema))
        if direction == "request":
            # A field that becomes optional also becomes nullable.
            if "null" in shapes[key]:
                shapes[key].remove("null")
                shapes[f"{key} = null"] = set()
            if "properties" in schema:
                shapes[key + REQUIRES] |= set(schema.get("required", []))
        else:
            shapes.update({f"{key}.{field} always": set() for field in schema.get("required", [])})
        shapes.update({f"{key} = {value}": set() for value in schema.get("enum", [])})
        for field, inner in schema.get("properties", {}).items():
            visit(direction, f"{name}.{field}", inner)
        for inner in (schema.get("items"), schema.get("additionalProperties"), *schema.get("prefixItems", [])):
            if isinstance(inner, dict):
                visit(direction, f"{name}[]", inner)
        for inner in schema.get("allOf", []):
            visit(direction, name, inner)
        for inner in schema.get("oneOf", []) + schema.get("anyOf", []):
            visit(direction, name + variant_label(inner), inner)

    def visit_body(direction: str, name: str, body: Json) -> None:
        for media_type, content in resolve(body).get("content", {}).items():
            visit(direction, f"{name} {media_type}", content.get("schema", {}))

    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            route, body = route_name(method, path), operation.get("requestBody", {})
            shapes[f"operation {route}"] = {operation["operationId"]}
            parameters = [each for each in map(resolve, operation.get("parameters", [])) if each["in"] != "path"]
            required = {each.get("name", "body") for each in [*parameters, body] if each.get("required")}
            shapes[f"request {route}{REQUIRES}"] = required
            for parameter in parameters:
                visit("request", f"{route} {parameter['in']} {parameter['name']}", parameter["schema"])
            visit_body("request", route, body)
            for status, response in operation["responses"].items():
                # An operation may stop failing. The format of errors is the same for all operations.
                name = f"{route} {status}" if status < "400" else "error"
                shapes[f"response {name}"] = set()
                visit_body("response", name, response)
    return {name: " ".join(sorted(shape)) for name, shape in shapes.items()}


def variant_label(schema: Json) -> str:
    """Identifies an alternative by its tag, or else by its required fields, so that others can be added."""
    fields = (field for part in schema.get("allOf", [schema]) for field in part.get("properties", {}).values())
    tags = [str(field["enum"][0]) for field in fields if len(field.get("enum", [])) == 1]
    label = ",".join(tags or sorted(schema.get("required", [])))
    return f"({label})" if label else ""
