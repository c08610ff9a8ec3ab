"""Runs rustdoc against the libraries of the test build. `cargo doc` would check every dependency a second time."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

Json = dict[str, Any]

MESSAGE_FORMAT = "--message-format=json-render-diagnostics"

# rustdoc's JSON is not stable. This is the format of the toolchain that the workflows pin.
FORMAT_VERSION = 57
LIBRARY_KINDS = ("lib", "rlib", "proc-macro")


class Workspace:
    def __init__(self, root: Path) -> None:
        self.root = root
        build = self.run("cargo", "test", "--workspace", "--locked", "--no-run", "--quiet", MESSAGE_FORMAT)
        self.messages = [json.loads(line) for line in build.splitlines()]
        self.metadata = json.loads(self.run("cargo", "metadata", "--format-version=1", "--filter-platform=host-tuple"))

    def programs(self) -> list[Path]:
        return [Path(built["executable"]) for built in self.artifacts(self.metadata["workspace_members"], "bin")]

    def document_libraries(self) -> list[Json]:
        libraries = self.artifacts(self.metadata["workspace_members"], *LIBRARY_KINDS)
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            return list(pool.map(self.document, libraries))

    def document(self, library: Json) -> Json:
        target, package_id = library["target"], library["package_id"]
        package = next(package for package in self.metadata["packages"] if package["id"] == package_id)
        environment = {
            "RUSTC_BOOTSTRAP": "1",
            "CARGO_MANIFEST_DIR": str(Path(package["manifest_path"]).parent),
            "CARGO_PKG_NAME": package["name"],
            "CARGO_PKG_VERSION": package["version"],
        }
        for message in self.messages:
            if message["reason"] == "build-script-executed" and message["package_id"] == package_id:
                environment |= {"OUT_DIR": message["out_dir"], **dict(message["env"])}
        output = self.run(
            *("rustdoc", target["src_path"], "--crate-name", target["name"], "--crate-type", target["kind"][0]),
            *("--edition", target["edition"], "--cap-lints=allow", "-Zunstable-options", "--document-hidden-items"),
            *("--output-format=json", "--output=-"),
            *(f'--cfg=feature="{feature}"' for feature in library["features"]),
            *self.dependency_flags(library),
            **environment,
        )
        crate: Json = json.loads(output)
        if crate["format_version"] != FORMAT_VERSION:
            raise SystemExit("unsupported rustdoc format; set RUSTUP_TOOLCHAIN as in .github/workflows/ci.yml")
        return crate

    def dependency_flags(self, library: Json) -> list[str]:
        own_file = Path(library["filenames"][-1])
        # Cargo builds some packages a second time for build scripts. The library records which one it uses.
        linked = self.run("rustc", "-Zls=root", str(own_file), RUSTC_BOOTSTRAP="1")
        node = next(node for node in self.metadata["resolve"]["nodes"] if node["id"] == library["package_id"])
        flags = [f"-Ldependency={own_file.parent}", "--extern=proc_macro"]
        for dependency in node["deps"]:
            files = [Path(built["filenames"][-1]) for built in self.artifacts([dependency["pkg"]], *LIBRARY_KINDS)]
            used = [file for file in files if file.stem.removeprefix("lib") in linked] or files
            flags += [f"--extern={dependency['name']}={file}" for file in used[:1]]
        return flags

    def artifacts(self, package_ids: list[str], *kinds: str) -> list[Json]:
        return [
            message
            for message in self.messages
            if message["reason"] == "compiler-artifact"
            and message["package_id"] in package_ids
            and not message["profile"]["test"]
            and set(message["target"]["kind"]) & set(kinds)
        ]

    def run(self, *command: str, **environment: str) -> str:
        return subprocess.check_output(command, cwd=self.root, env=os.environ | environment, text=True)
