"""What tools/node-compare compares of a pod, and the differences that it excuses."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]
Summary = dict[str, object]

# By a pattern of the key, and the only value of the kubelet that is excused.
EXCUSED: list[tuple[str, object, str]] = [
    (r"\w+ variable (POD_IP|MARTLET_VOLUMES)", None,
     "Martlet sets these two for the process runtime's sake, on every runtime"),
]
# These come from the image, which each side builds for itself, or name the side.
IGNORED_FACTS = re.compile(r"variable (PATH|HOME|SHLVL|_)")


def excuse(key: str, theirs: object) -> str | None:
    return next((reason for pattern, value, reason in EXCUSED
                 if re.fullmatch(pattern, key) and theirs == value), None)


def statuses(pod: Json) -> list[Json]:
    status = pod.get("status", {})
    return [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]


def of_state(state: Json) -> object:
    """Times and ids differ. So do the messages that no container wrote."""
    for kind, details in state.items():
        message = details.get("message", "")
        return (kind, details.get("reason"), details.get("exitCode"),
                message.strip() if "it failed" in message else "")
    return None


def of_status(pod: Json) -> Summary:
    status = pod.get("status", {})
    found: Summary = {key: status.get(key) for key in ("phase", "reason", "qosClass")}
    for condition in status.get("conditions", []):
        found["condition " + condition["type"]] = (condition["status"], condition.get("reason"))
    for container in statuses(pod):
        for key in "ready", "started", "restartCount":
            found[f"{container['name']} {key}"] = container.get(key)
        for key in "state", "lastState":
            found[f"{container['name']} {key}"] = of_state(container.get(key, {}))
    return found


def order(pod: Json, lines: list[tuple[str, str]]) -> Iterator[tuple[str, object]]:
    """The parts of the log's order that do not depend on timing."""
    spec = pod["spec"]
    first = [container["name"] for container in spec.get("initContainers", [])]
    for name in [*first, *(container["name"] for container in spec["containers"])]:
        yield f"{name} saw", [what for who, what in lines if who == name]
    starts = [who if who in first else "main" for who, what in lines if what == "start"]
    yield "order of starts", list(dict.fromkeys(starts))
    signalled = [who if who in first else "main" for who, what in lines if what == "signal"]
    yield "order of signals", list(dict.fromkeys(signalled))
    main_signals = [index for index, (who, what) in enumerate(lines)
                    if who not in first and what == "signal"]
    exits = [index for index, (who, what) in enumerate(lines)
             if who not in first and what == "exit" and index > min(main_signals, default=index)]
    yield "sidecar hooks after a main container's exit", [
        who for who, what in lines[min(exits, default=len(lines)):]
        if who in first and what == "preStop"]


def summarize(pod: Json, events: list[Json], out: Path) -> Summary:
    """`out` is the folder to which the pod's containers write."""
    found = of_status(pod)
    found["events"] = sorted({event["reason"] for event in events})
    log = [line.partition(" ") for line in (out / "log").read_text().splitlines()]
    found.update(order(pod, [(who, what) for who, _, what in log]))
    for path in out.glob("*.facts"):
        for line in path.read_text(errors="replace").splitlines():
            key, _, value = line.partition("=")
            if not IGNORED_FACTS.fullmatch(key):
                found[f"{path.stem} {key}"] = value
    return found


def differences(ours: Summary, theirs: Summary) -> list[str]:
    return [f"{key}: Martlet {ours.get(key)!r}, kubelet {theirs.get(key)!r}"
            for key in sorted({*ours, *theirs})
            if ours.get(key) != theirs.get(key) and not excuse(key, theirs.get(key))]
