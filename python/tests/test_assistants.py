"""`new` and `fork` write instructions for coding assistants, whose commands exist."""

import re

from support import Case


class Instructions(Case):
    def instructions_of(self, command: str, project: str) -> str:
        self.quorate(f"{command} {project}", 0)
        return str((self.folder / project / "AGENTS.md").read_text())

    def test_each_kind_of_project_has_them(self) -> None:
        commands = ["new", "new --python", "fork paxos", "fork --short paxos", "fork --python paxos"]
        for index, command in enumerate(commands):
            with self.subTest(command):
                self.assertIn("Never weaken a property", self.instructions_of(command, f"project{index}"))

    def test_their_commands_run_in_a_new_project(self) -> None:
        commands = re.findall(r"^\| `quorate ([^`]+)`", self.instructions_of("new --python", "demo"), re.MULTILINE)
        self.assertTrue(commands)
        self.folder /= "demo"

        for command in commands:
            filled = command.replace("MODEL", "demo.py").replace("NAME", "all-add").replace("WORDS", "lost update")
            # Growth takes long, so that command is only parsed.
            filled = filled.replace("--grow", "--grow --help")
            with self.subTest(command):
                # The clients of the new model do not repeat a lost message.
                self.quorate(filled, 1 if "--loss" in command else 0)
