"""Tests how tests/built.py follows a build, with made-up messages."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

# Stands for tests/lane. It prints what a test would see, and fails for the executable `broken`.
RUNNER = ["sh", "-c", 'echo "$0 $* ${PWD##*/} ${PROPTEST_RNG_SEED:+seeded}" && [ "$0" != broken ]']


class FollowingTest(unittest.TestCase):
    def setUp(self) -> None:
        self.package = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.messages = self.package / "messages.json"
        self.messages.touch()
        (self.package / "Cargo.toml").write_text('[[bin]]\nname = "program"\n')

    def append(self, text: str) -> None:
        with self.messages.open("a") as file:
            file.write(text)

    def artifact(self, name: str, *, is_test: bool) -> str:
        fields = {"executable": name, "manifest_path": str(self.package / "Cargo.toml"), "profile": {"test": is_test}}
        return json.dumps({"reason": "compiler-artifact"} | fields) + "\n"

    def finish(self, *, success: bool) -> None:
        self.append(json.dumps({"reason": "build-finished", "success": success}) + "\n")

    def start(self, *arguments: str) -> subprocess.Popen[str]:
        command = [str(Path(__file__).with_name("built.py")), str(self.messages), *arguments]
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True))
        self.addCleanup(process.kill)
        return process

    def test_a_test_starts_before_the_build_ends(self) -> None:
        second = self.artifact("second", is_test=True)
        self.append(self.artifact("program", is_test=False) + "noise\n" + self.artifact("first", is_test=True) + second[:30])
        process = self.start("test", *RUNNER, "--", "--flag")
        assert process.stdout
        self.assertEqual(process.stdout.readline(), f"first --flag {self.package.name} seeded\n")
        self.append(second[30:])
        self.finish(success=True)
        self.assertEqual(process.stdout.read(), f"second --flag {self.package.name} seeded\n")
        self.assertEqual(process.wait(), 0)

    def test_a_test_waits_for_the_programs_of_its_package(self) -> None:
        other = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (other / "Cargo.toml").touch()
        unrelated = self.artifact("unrelated", is_test=True).replace(str(self.package), str(other))
        self.append(self.artifact("early", is_test=True) + unrelated + self.artifact("program", is_test=False))
        self.finish(success=True)
        output = self.start("test", *RUNNER, "--").communicate()[0]
        self.assertEqual([line.split()[0] for line in output.splitlines()], ["unrelated", "early"])

    def test_a_failed_test_fails_the_run_but_does_not_stop_it(self) -> None:
        self.append(self.artifact("broken", is_test=True) + self.artifact("later", is_test=True))
        self.finish(success=True)
        process = self.start("test", *RUNNER, "--")
        self.assertIn("later", process.communicate()[0])
        self.assertEqual(process.returncode, 1)

    def test_a_program_is_ready_before_the_build_ends(self) -> None:
        self.append(self.artifact("program", is_test=False))
        self.assertEqual(self.start("wait", "program").wait(), 0)
        self.finish(success=True)
        self.assertEqual(self.start("wait").wait(), 0)
        self.assertEqual(self.start("wait", "missing").wait(), 1)

    def test_a_failed_build_fails_its_followers(self) -> None:
        self.finish(success=False)
        self.assertEqual(self.start("wait").wait(), 1)
        self.assertEqual(self.start("test", *RUNNER, "--").wait(), 1)
