"""Plants each kind of break, and each kind of compatible change, and asserts exactly what is reported."""

import json
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path

import http_api
import references
from check import require_new_version
from promises import changed_shapes, violations

HELP = """Usage: tool [OPTIONS] --data <DIR> [FILE]

Arguments:
  [FILE]  The input

Options:
      --data <DIR>   The directory [env: DATA=]
  -q, --quiet        Print nothing
      --mode <MODE>  The mode [possible values: fast, slow]
      --kind <KIND>
          Possible values:
          - film: A film
"""
ROUTES = """routes! {
    GET    "/orders/{id}"    Id Holder => ORDER_PAGE;
    DELETE "/v1/holds/{id}"  Id Holder => HOLD_DELETE;
}"""
PAGE = """| `sold-out` | 409 | No seats. |
| `limits.body` | The limit.<br>Default: `"1MiB"` |
"""
OPENAPI = """{
  "paths": {"/holds": {"post": {
    "operationId": "hold",
    "parameters": [{"$ref": "#/components/parameters/Dry"}],
    "requestBody": {"content": {"json": {"schema": {"$ref": "#/components/schemas/Form"}}}},
    "responses": {"201": {"content": {"json": {"schema": {"$ref": "#/components/schemas/Hold"}}}}}
  }}},
  "components": {"schemas": {
    "Form": {"required": ["seats"], "properties": {"seats": {"type": "integer"}, "kind": {"enum": ["a", "b"]}}},
    "Hold": {"required": ["id"], "properties": {"id": {"type": "string"}, "note": {}}}
  }, "parameters": {
    "Dry": {"name": "dry", "in": "query", "required": false, "schema": {"type": "boolean"}}
  }}
}"""


def describe_page(text: str) -> dict[str, str]:
    with tempfile.TemporaryDirectory() as folder:
        for page in ("errors.md", "configuration.md"):
            Path(folder, page).write_text(text)
        return references.describe_pages(Path(folder))


class RecordingTest(unittest.TestCase):
    def test_a_release_needs_its_own_version(self) -> None:
        released = 'version = "0.1.1"\nrust-version = "1.95"'
        require_new_version('version = "0.1.2"\nrust-version = "1.95"', released)
        with self.assertRaisesRegex(SystemExit, "already has version 0.1.1"):
            require_new_version('version = "0.1.1"', released)


class PromisesTest(unittest.TestCase):
    def test_flags(self) -> None:
        self.assert_edits(
            lambda text: references.describe_help("tool", text),
            HELP,
            ("--quiet", "--silent", ["tool --quiet", "tool -q"]),
            ("--quiet", "--quiet <LEVEL>", ["tool --quiet"]),
            ("[env: DATA=]", "", ["tool DATA"]),
            ("fast, ", "", ["tool --mode = fast"]),
            ("- film", "- movie", ["tool --kind = film"]),
            ("[FILE]", "<FILE>", ["tool requires"]),
            ("[OPTIONS]", "[OPTIONS] --mode <MODE>", ["tool requires"]),
            ("[OPTIONS] --data <DIR>", "[OPTIONS]", []),
            ("Options:", "Options:\n      --new  A new flag", []),
        )

    def test_routes(self) -> None:
        self.assert_edits(
            references.describe_routes,
            ROUTES,
            ("GET", "POST", ["GET /orders/{}"]),
            ("DELETE ", "// DELETE ", ["DELETE /v1/holds/{}"]),
            ("{id}", "{order}", []),
        )

    def test_errors_and_settings(self) -> None:
        self.assert_edits(
            describe_page,
            PAGE,
            ("409", "410", ["error sold-out"]),
            ("limits.body", "limits.size", ["setting limits.body"]),
            ('"1MiB"', "1024", ["setting limits.body"]),
        )

    def test_api_fields(self) -> None:
        self.assert_edits(
            lambda text: http_api.describe(json.loads(text)),
            OPENAPI,
            ('"hold"', '"reserve"', ["operation POST /holds"]),
            ("201", "200", ["response POST /holds 201", "response POST /holds 201 json"]),
            ("dry", "test", ["request POST /holds query dry"]),
            ("false", "true", ["request POST /holds requires"]),
            ('["seats"]', '["seats", "kind"]', ["request Form requires"]),
            ("integer", "array", ["request Form.seats"]),
            ('"a", ', "", ["request Form.kind = a"]),
            ("note", "remark", ["response Hold.note"]),
            ('["id"]', "[]", ["response Hold.id always"]),
            ('"string"', '["string", "null"]', ["response Hold.id"]),
            ('"integer"', '["integer", "null"]', []),
            ('["seats"]', "[]", []),
            ('"note": {}', '"note": {}, "more": {}', []),
        )

    def test_the_changelog_excuses_only_what_its_newest_section_lists(self) -> None:
        changelog = "# Changelog\n\n## 2\n\n| `a` | Use `b`. |\n\n## 1\n\n| `c` | Changed. |\n"
        found = violations({"a": "", "b": "", "c": ""}, {}, changelog)
        self.assertEqual([violation.partition(": ")[0] for violation in found], ["b", "c"])

    def assert_edits(
        self, describe: Callable[[str], dict[str, str]], text: str, *edits: tuple[str, str, list[str]]
    ) -> None:
        for old, new, expected in edits:
            with self.subTest(old=old, new=new):
                self.assertIn(old, text)
                changes = changed_shapes(describe(text), describe(text.replace(old, new)))
                self.assertCountEqual(changes, expected)
