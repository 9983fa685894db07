"""Runs a generated workflow as GitHub would, on a repository in a folder.

Each `run` step is executed. An action is replaced by its effect, and one that is not known here is an error.
"""

import os
import re
import shutil
import subprocess
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

import yaml


def git(folder: Path, *words: str) -> str:
    command = ["git", "-c", "user.name=ci", "-c", "user.email=ci@example.invalid", *words]
    return subprocess.run(command, cwd=folder, check=True, capture_output=True, text=True).stdout.strip()


@dataclass
class Run:
    is_green: bool = True
    log: str = ""
    artifacts: list[str] = field(default_factory=list)


class Runner:
    def __init__(self, repository: Path, scratch: Path) -> None:
        self.repository = repository
        self.scratch = scratch
        self.caches: dict[str, Path] = {}

    def trigger(self, event: str, branch: str) -> dict[str, Run]:
        """The runs that an event starts, by the folder of their project."""
        runs = {}
        for file in sorted(self.repository.glob(".github/workflows/*.yml")):
            workflow = yaml.load(file.read_text(), yaml.BaseLoader)
            events = workflow["on"]
            if event in events and (not events[event] or branch in events[event]["branches"]):
                runs[workflow["env"]["FOLDER"]] = Job(self, workflow, event, branch).run()
        return runs


class Job:
    def __init__(self, runner: Runner, workflow: dict, event: str, branch: str) -> None:
        (self.job,) = workflow["jobs"].values()
        self.runner = runner
        self.branch = branch
        self.home = Path(tempfile.mkdtemp(dir=runner.scratch))
        self.checkout = self.home / "checkout"
        self.result = Run()
        self.values = {"github.event_name": event, "github.token": "none", "runner.os": "Linux", "runner.arch": "X64"}
        self.values |= {f"env.{name}": value for name, value in workflow["env"].items()}
        self.env = {name: value for name, value in os.environ.items() if not name.startswith("GITHUB_")}
        self.env |= workflow["env"] | {"HOME": str(self.home), "RUNNER_TEMP": tempfile.mkdtemp(dir=self.home)}
        self.env |= {"CI": "true", "GITHUB_ACTIONS": "true", "GITHUB_EVENT_NAME": event}

    def expand(self, text: str) -> str:
        return re.sub(r"\$\{\{ (.*?) \}\}", lambda found: self.values[found[1]], text)

    def is_met(self, condition: str | None) -> bool:
        if condition is None:
            return self.result.is_green
        if condition == "failure() || cancelled()":
            return not self.result.is_green
        name, relation, value = condition.split()
        return self.result.is_green and (self.values[name] == value.strip("'")) == (relation == "==")

    def run(self) -> Run:
        for step in filter(lambda step: self.is_met(step.get("if")), self.job["steps"]):
            given = {name: self.expand(value) for name, value in (step.get("with") or step.get("env", {})).items()}
            if "uses" in step:
                self.use(step, given)
                continue
            folder = self.checkout / self.expand(self.job["defaults"]["run"]["working-directory"])
            command = ["bash", "-e", "-c", self.expand(step["run"])]
            ran = subprocess.run(command, cwd=folder, env=self.env | given, capture_output=True, text=True)
            self.result.log += ran.stderr + ran.stdout
            self.result.is_green &= ran.returncode == 0
        return self.result

    def use(self, step: dict, given: dict[str, str]) -> None:
        path = self.checkout / given.get("path", "").replace("~", str(self.home))
        match step["uses"].partition("@")[0]:
            case "actions/checkout":
                options = [f"--depth={given.get('fetch-depth', 1)}", f"--branch={self.branch}"]
                git(self.home, "clone", *options, self.runner.repository.as_uri(), "checkout")
                self.env["GITHUB_SHA"] = git(self.checkout, "rev-parse", "HEAD")
            case "actions/cache/restore":
                if saved := self.runner.caches.get(given["key"]):
                    shutil.copytree(saved, path)
                self.values[f"steps.{step['id']}.outputs.cache-hit"] = "true" if saved else ""
                self.values[f"steps.{step['id']}.outputs.cache-primary-key"] = given["key"]
            case "actions/cache/save":
                self.runner.caches[given["key"]] = path
            case "Swatinem/rust-cache":
                assert (self.checkout / given["workspaces"] / "Cargo.toml").is_file()
                assert given["cache-on-failure"] == "true"
            case "actions/upload-artifact":
                self.result.artifacts = [file.name for file in path.glob("*")]
            case other:
                raise NotImplementedError(other)
