"""Asks the explorer what its page would ask, and turns the answers into claims."""

import json
from dataclasses import replace
from typing import Any

from laws.explorer import Explorer

from .judge import Claim, differences
from .project import Project
from .reports import decided
from .requests import Request


def searched(explorer: Explorer, title: str, code: str, request: Request, check: int | None = None) -> Claim:
    """The verdicts of a search in the instance of a code."""
    status = explorer.ask({"code": code, "check": check, "adapt": True, "every": True})
    verdicts = decided({it["property"]: it["verdict"] for it in status["verdicts"]})
    if not verdicts:
        raise AssertionError(f"the explorer decides nothing in {title}: {status['ended']}")

    return Claim(f"{title} has {verdicts}", verdicts, request, instance=explorer.get("run", code=code)["instance"])


def edited_in_form(explorer: Explorer, project: Project, code: str, request: Request) -> Claim:
    """Sets the parameters of `request` in the form of the first check, leaves its other fields alone, and searches."""
    instance, fields = explorer.get("run", code=code)["instance"], explorer.get("settings", code=code)
    params = {name: json.loads(value) for name, value in request.params.items()}
    totals = {key: str(fault["total"]) for key, fault in fields["faults"].items()}

    form = {**instance, "params": params, "totals": totals}
    edited = explorer.get("reconfigure", code=code, instance=json.dumps(form), check=0)["code"]
    claim = searched(explorer, f"the form with {params}", edited, request, check=0)

    # The form shows the faults and the network, so the user may also mean them as they stand. It has no time.
    meant = project.check(request)
    if differences(project, claim.instance, meant):
        return replace(claim, request=_as_shown(request, fields, instance, meant.report["instance"]))
    return claim


def _as_shown(request: Request, fields: dict[str, Any], old: dict[str, Any], new: dict[str, Any]) -> Request:
    """The request with each fault and the network of the `old` instance, where the `new` one has others."""
    was, now = old["environment"], new["environment"]
    if was["network"] != now["network"]:
        request = replace(request, network=was["network"])

    for key, fault in fields["faults"].items():
        if was.get(key) != now.get(key):
            request = request.with_fault(key, fault["total"], tuple(fault.get("of", ())))
    return request
