"""An operator who knows no recovery command, and runs those that Marquee prints."""

import re
import shlex

from deployment import Deployment
from figures import require
from machines import Machine, start
from season import Season

COMMANDS_MAX = 20


def commands_in(text: str) -> list[str]:
    return re.findall(r"`(marquee [^`]+)`", text)


def steps_in(output: str) -> list[str]:
    return re.findall(r"^  \d+\. (.*)", output.rpartition("Next steps:")[2], re.MULTILINE)


def command_in(text: str, beginning: str) -> str:
    """Returns the first command that begins with these words."""
    commands = [each for each in commands_in(text) if each.startswith(f"marquee {beginning}")]
    require(commands, f"there is no `marquee {beginning}` in: {text}")
    return commands[0]


def start_as_printed(machine: Machine, step: str) -> None:
    [command] = commands_in(step)
    require(shlex.split(command)[1:] == ["serve", "--config", str(machine.config)], f"unexpected command: {command}")
    start(machine)


def join_as_printed(machine: Machine, member: Machine, step: str) -> None:
    """Creates the step's token on `member`, and joins a machine that has kept its configuration file."""
    output = member.run_printed(command_in(step, "cluster token"))
    [command] = re.findall(r"^  (marquee cluster join .*)", output, re.MULTILINE)
    # The command names the package's configuration file, but all machines of a drill share one file system.
    machine.run_printed(re.sub(r"--config \S+", f"--config {machine.config}", command))
    start(machine)


class Operator:
    def __init__(self, deployment: Deployment, machine: Machine, seasons: list[Season]) -> None:
        self._deployment, self._machine, self._seasons = deployment, machine, seasons
        self.last_output = ""
        # The output of the last command that listed the debts.
        self.debts = ""

    def run(self, command: str) -> str:
        self.last_output = self._machine.run_printed(command)
        if listing := [each for each in commands_in(self.last_output) if each.startswith("marquee payments list")]:
            self.debts = self._machine.run_printed(listing[0])
        return self.last_output

    def follow(self, steps: list[str]) -> list[str]:
        """Follows the latest list of steps. Returns those that wait for a box office."""
        for _ in range(COMMANDS_MAX):
            if not steps or steps[0].startswith("Once "):
                return steps
            # No box office of these drills is lost.
            step, *steps = [steps[0].partition("Only if it is permanently lost")[0], *steps[1:]]
            self._do_by_hand(step)
            for command in commands_in(step):
                if command.startswith("marquee cluster reopen-sales"):
                    paused = self._deployment.get("/v1/cluster/sales/pauses")["venues"]
                    require(paused, f"an earlier step has reopened sales: {self.last_output}")
                is_review = command.startswith("marquee cluster conflicts")
                output = self.resolve_conflicts(command) if is_review else self.run(command)
                if "Next steps:" in output:
                    steps = steps_in(output)
        raise AssertionError(f"the steps do not end: {self.last_output}")

    def resolve_conflicts(self, review: str) -> str:
        """Takes each decision that the review offers, and then runs the reconciliation that it names."""

        def open_conflicts() -> str:
            output = self.run(review)
            for decision in [each for each in commands_in(output) if re.search(" --(refund|dismiss)", each)]:
                self._do_by_hand(output)
                self.run(decision)
            return "" if "no open conflicts" in output else output

        self._deployment.wait("the end of the conflicts", open_conflicts)
        return self.run(command_in(self.last_output, "payments reconcile"))

    def _do_by_hand(self, instruction: str) -> None:
        for season in self._seasons:
            if "Enter at a till" in instruction:
                season.enter_missing_sales()
            elif re.search("[Rr]epeat (them|these changes)", instruction):
                season.repeat_listed_changes(self.last_output)
