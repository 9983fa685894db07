"""The explorer's searches, through its routes."""

import json
import re
import subprocess
from typing import Any
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

from support import Case


class Explorer:
    """A server on loopback, which ends with the test."""

    def __init__(self, case: Case, arguments: str) -> None:
        server = case.start(f"explore {arguments} --port 0", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        address = next(line for line in server.stdout if "http://" in line)
        self._base = re.search(r"http://127\.0\.0\.1:\d+", address)[0]
        self._token = re.search(r"token=([\w-]+)", address)[1]

    def _fetch(self, route: str, body: bytes | None = None) -> bytes:
        with build_opener(ProxyHandler({})).open(f"{self._base}/api/{route}", body) as reply:
            return reply.read()

    def get(self, route: str, **parameters: object) -> Any:
        return json.loads(self._fetch(f"{route}?{urlencode(parameters)}"))

    def start(self) -> str:
        """The code of the empty run of `model.py`."""
        (model,) = (it for it in self.get("library")["protocols"] if (it["file"] or "").endswith("model.py"))
        return model["variants"][0]["code"]

    def search(self, code: str, step: int | None = None, check: int | None = None) -> dict[str, Any]:
        """The final status of a search from that step of a run, or of the whole check. `check` is from a spec."""
        return self.ask({"code": code, "from": step, "check": check})

    def ask(self, request: dict[str, Any]) -> dict[str, Any]:
        """The final status of any search."""
        body = json.dumps(request).encode()
        number = json.loads(self._fetch(f"checks?token={self._token}", body))["check"]
        return json.loads(self._fetch(f"checks/{number}").split(b"data: ")[-1])
