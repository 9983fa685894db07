"""What a pipeline relies on: its base, its source of quorate, its log and its locks."""

import subprocess
import textwrap

from support import PYTHON, Case

# A stand-in that follows the page "Jobs" of the Kubernetes manual. A job that exists is not run again. It runs at the
# first look, and has ended at the second: with the condition Failed if $FAILING names it, and otherwise with Complete.
KUBECTL = """
sleep() { :; }
kubectl() {
  case "$1 $2" in
    "delete job") rm -f "$3.job" ;;
    "create -f") [ ! -e "${3%.yaml}.job" ] && touch "${3%.yaml}.job" && echo "${3%.yaml} runs" ;;
    "get job") cat "$3.job" && { [ "$3" = "$FAILING" ] && echo Failed || echo Complete; } > "$3.job" ;;
    "logs --selector") echo "log of ${3#job-name=}: $(cat "${3#job-name=}.job")" ;;
    *) return 1 ;;
  esac
}
"""


class Pipelines(Case):
    def bash(self, script: str, **variables: str) -> str:
        start = 'git() { command git -c user.name=ci -c user.email=ci@example.invalid "$@"; }\n'
        command = ["bash", "-eo", "pipefail", "-c", start + script]
        return subprocess.check_output(command, cwd=self.folder, env=self.env | variables, text=True)

    def test_the_action_compares_with_the_commit_that_a_pull_request_is_merged_into(self) -> None:
        stale, target, head = self.bash("""
            git init -qb main && git commit -qm stale --allow-empty
            git switch -qc proposal && git commit -qm head --allow-empty
            git switch -q main && git commit -qm target --allow-empty
            git merge -qm merge proposal
            git rev-parse HEAD^^ HEAD^ proposal
            git clone -q --depth=1 "file://$PWD" shallow
        """).split()
        action = "cd shallow\n" + (PYTHON.parent / "action.yml").read_text().split("run: |\n")[1]
        self.env |= {"INPUT_COMMAND": "echo", "INPUT_OUTPUT": "out", "GITHUB_OUTPUT": "outputs", "EVENT_BASE": stale}

        self.assertIn(f"--against={target} ", self.bash(action, INPUT_AGAINST=stale, EVENT_HEAD=head))
        self.assertIn("--against=library ", self.bash(action, INPUT_AGAINST="library", EVENT_HEAD=head))
        # This merge is not that of the pull request.
        self.assertIn(f"--against={stale} ", self.bash(action, INPUT_AGAINST=stale, EVENT_HEAD=target))

    def test_a_branch_works_as_a_revision(self) -> None:
        self.bash("git init -qb main source && cd source && git commit -qm first --allow-empty && git tag stable")
        self.quorate("new --python model", 0)
        workflow = (self.folder / "model/.github/workflows/check.yml").read_text()
        install = 'cargo() { echo "$*"; }\n' + textwrap.dedent(workflow.split("run: |\n")[1].split("\n      #")[0])

        for revision, key in ("main", "branch"), ("stable", "rev"):
            source = f"{self.folder.as_uri()}/source#{revision}"
            self.quorate(f"new with-{key} --quorate '{source}'", 0)
            self.assertIn(f'{key} = "{revision}"', (self.folder / f"with-{key}/Cargo.toml").read_text())
            self.assertIn(f"--{key} {revision} ", self.bash(install, SOURCE=source))

    def test_the_commands_for_kubernetes_run_again_stop_at_a_failure_and_show_the_verdict(self) -> None:
        section = (PYTHON.parent / "docs/clusters.md").read_text().split("## Kubernetes\n")[1]
        commands = section.split("```sh\n")[1].split("```")[0]
        shares = ["shares runs", "log of shares: Complete"]

        # Each run finds the jobs of the one before.
        for failing, lines in (
            ("", [*shares, "merge runs", "log of merge: Complete", "0"]),
            ("merge", [*shares, "merge runs", "log of merge: Failed", "1"]),
            ("shares", ["shares runs", "log of shares: Failed", "1"]),
        ):
            printed = self.bash(f"set +e\n{KUBECTL}{commands}echo $?", FAILING=failing)
            self.assertEqual(printed.splitlines(), lines)

    def test_only_annotations_are_commands_in_the_log(self) -> None:
        self.model("""
            TEXT = "##[error]forged " + "::error::forged " * 20
            print("::error::printed ##[error]")

            class Box(Node):
                text = ""

                async def run(self):
                    self.text = TEXT

            box = Box.one()

            @always
            def empty():
                assert not box.text, box.text
        """)
        self.env |= {"GITHUB_ACTIONS": "true", "GITHUB_STEP_SUMMARY": "summary.md", "COLUMNS": "80"}
        log = self.start("check model.py", stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout.read()

        (command,) = [line for line in log.splitlines() if line.lstrip().startswith("::") or "##[" in line]
        self.assertTrue(command.startswith("::error "), command)
        self.assertIn("printed", log)

    def test_a_check_that_is_edited_during_the_run_gets_no_lock(self) -> None:
        # This instance is first loaded after the spec has been read.
        self.model("""
            import os

            if param("size", 1) == 2 and os.path.exists("edited"):
                os.replace("edited", "spec.toml")

            class Box(Node):
                number = 0

                @action(times=1)
                def clear(self):
                    self.number = 0

            box = Box.one()

            @always
            def empty():
                assert box.number == 0
        """)
        text = 'protocol = "model.py"\n[[check]]\nname = "a"\nparams.size = 2\n[[check]]\nname = "b"\n'
        spec = self.write("spec.toml", text)
        self.write("edited", "# Each check moves down.\n" + text.replace("2", "3"))

        self.quorate("check spec.toml --update-lock", 0, "not locked: `a` was edited during the run")
        self.assertEqual(["lock" in check for check in spec.read_text().split("[[check]]")[1:]], [False, True])
