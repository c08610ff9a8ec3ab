"""Tests how tests/run records and resumes checks, in a temporary repository with made-up parts."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

# The environment variables FIRST, SECOND and BACKGROUND replace the commands of the checks.
PARTS = """
slow_parts=(two-checks)
attempt() { echo "ran $1" && eval "${!1:-true}"; }
part_all() { beside when_idle check background attempt BACKGROUND; }
part_two_checks() {
  check first attempt FIRST
  check second attempt SECOND
}
"""


class RunnerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "tests").mkdir()
        for name in ("run", "steps.sh"):
            shutil.copy(Path(__file__).with_name(name), self.root / "tests")
        (self.root / "tests/parts.sh").write_text(PARTS)
        (self.root / ".gitignore").write_text("/tests/output\n")
        self.commit()

    def commit(self) -> None:
        for command in ("init", "add .", "-c user.name=test -c user.email=test@example.com commit -m test"):
            subprocess.run(["git", *command.split()], cwd=self.root, env=self.env(), check=True, capture_output=True)

    def env(self, **variables: str) -> dict[str, str]:
        return {"PATH": os.environ["PATH"], **variables}

    def expect(self, arguments: str, status: int, checks: str = "", **commands: str) -> str:
        command = [str(self.root / "tests/run"), *arguments.split()]
        done = subprocess.run(command, env=self.env(**commands), check=False, capture_output=True, text=True)
        ran = [line.removeprefix("ran ") for line in done.stdout.splitlines() if line.startswith("ran ")]
        self.assertEqual((done.returncode, ran), (status, checks.split()), done.stdout + done.stderr)
        return done.stderr.rpartition("== summary")[2]

    def test_the_summary_names_the_failed_tests(self) -> None:
        summary = self.expect("slow", 1, "FIRST SECOND", FIRST="echo broken_test | summarize_failures; false")
        self.assertRegex(summary, r"FAILED  first .*\n +broken_test\n")

    def test_resumes_with_the_checks_that_have_not_passed(self) -> None:
        self.expect("full", 1, "BACKGROUND FIRST SECOND", FIRST="false")
        self.expect("status", 1)
        self.expect("full", 0, "FIRST")
        self.expect("status", 0)
        self.expect("slow", 0)

    def test_a_later_failure_replaces_a_pass(self) -> None:
        self.expect("two-checks", 0, "FIRST SECOND")
        self.expect("--again two-checks", 1, "FIRST SECOND", SECOND="false")
        self.expect("status two-checks", 1)

    def test_a_failure_that_leaves_a_file_is_recorded(self) -> None:
        self.expect("", 0, "BACKGROUND")
        self.expect("", 1, "BACKGROUND", BACKGROUND="touch left && false")
        (self.root / "left").unlink()
        self.expect("status all", 1)

    def test_a_background_job_that_dies_between_checks_fails_the_run(self) -> None:
        (self.root / "tests/parts.sh").write_text("part_all() { beside when_idle exit 1; }")
        self.expect("", 1)

    def test_quick_tests_always_run_and_fail_from_the_background(self) -> None:
        self.expect("", 0, "BACKGROUND")
        self.expect("", 1, "BACKGROUND", BACKGROUND="false")
        self.expect("status all", 1)

    def test_a_skipped_step_is_not_a_pass(self) -> None:
        self.expect("slow", 0, "FIRST SECOND", FIRST="step inner skip reason")
        self.expect("status slow", 1)
        self.expect("slow", 0, "FIRST")

    def test_results_count_only_for_their_tree(self) -> None:
        self.expect("slow", 0, "FIRST SECOND", SECOND="touch edited")
        self.expect("slow", 0, "FIRST SECOND")
        (self.root / "edited").unlink()
        self.expect("slow", 0, "SECOND")
        (self.root / "edited").touch()
        self.expect("status slow", 1)
        self.commit()
        self.expect("status slow", 1)

    def test_an_unknown_part_runs_nothing(self) -> None:
        self.expect("two-checks typo", 2)
