"""What node-compare compares of a pod: its status, its events, and what it saw."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]
Summary = dict[str, object]

PROCESS_FIELDS = ("Uid", "Gid", "Groups", "CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb",
                  "NoNewPrivs", "Seccomp")
# Whether these occur depends on how fast a container starts and ends.
TIMED_REASONS = ("Unhealthy", "BackOff")


def statuses(pod: Json) -> list[Json]:
    status = pod.get("status", {})
    return [one for kind in ("initContainer", "container", "ephemeralContainer")
            for one in status.get(kind + "Statuses", [])]


def of_state(state: Json) -> object:
    """Times and ids differ. So do the messages that no container wrote."""
    for kind, details in state.items():
        message = details.get("message", "")
        # A pull that keeps failing shows these two in turn.
        reason = details.get("reason")
        return (kind, "ErrImagePull" if reason == "ImagePullBackOff" else reason,
                details.get("exitCode"), message if "said " in message else "")
    return None


def of_status(pod: Json) -> Iterator[tuple[str, object]]:
    """Every field. Of addresses, times, ids and messages, only whether they are there."""
    for key, value in pod.get("status", {}).items():
        if key in ("hostIP", "hostIPs", "podIP", "podIPs", "startTime", "message"):
            yield key, bool(value)
        elif key == "conditions":
            for one in value:
                yield "condition " + one["type"], (one["status"], one.get("reason"))
        elif not key.endswith("ontainerStatuses"):
            yield key, value
    for container in statuses(pod):
        for key, value in container.items():
            if key in ("state", "lastState"):
                value = of_state(value)
            elif key in ("containerID", "imageID"):
                value = bool(value)
            elif key == "volumeMounts":
                value = re.sub(r"kube-api-access-\w+", "token", json.dumps(value, sort_keys=True))
            if key != "name" and value != {}:
                yield f"{container['name']} {key}", value


def of_events(events: list[Json]) -> Iterator[tuple[str, object]]:
    for event in events:
        if event["reason"] not in TIMED_REASONS:
            name = re.sub(r".*\{|\}", "", event["involvedObject"].get("fieldPath", "")) or "pod"
            yield f"{name} event {event['reason']}", event["type"]


def of_log(text: str) -> Iterator[tuple[str, object]]:
    """The parts of the log's order that do not depend on timing. The tool writes a line that begins
    with `step` before each step."""
    def turns(lines: list[list[str]], what: str) -> list[str]:
        """Main containers start and stop at once."""
        names = [re.sub(r"(main|debug).*", "main", line[0]) for line in lines if line[1] == what]
        return list(dict.fromkeys(names))

    lines = [line.split() for line in text.splitlines() if " " in line]
    for name in {line[0] for line in lines} - {"step"}:
        yield f"{name} saw", ", ".join(" ".join(line[1:]) for line in lines if line[0] == name)
    yield "order of starts", turns(lines, "start")
    if ["step", "delete"] in lines:
        last = lines[lines.index(["step", "delete"]):]
        yield "order of signals", turns(last, "signal")
        yield "sidecars signalled before an exit that they wait for", [
            line[0] for index, line in enumerate(last)
            if line[0].startswith("side") and line[1] == "signal" and any(
                later[1] == "exit" and later[0] not in turns(last[index:], "signal")
                and later[0] != line[0] for later in last[index:])]


def of_facts(text: str, host: dict[str, str]) -> Iterator[tuple[str, object]]:
    """`host` has the inode numbers of the host's namespaces."""
    parts = re.split(r"(?m)^==> (?:/proc/\d+/)?(.*) <==\n", text)
    for title, body in zip(parts[1::2], parts[2::2], strict=True):
        lines = [line for line in body.splitlines() if line]
        pairs = [line.partition("=")[::2] for line in lines]
        if title in ("process", "variable", "file"):
            # Another container's subPath may or may not have been made yet.
            yield from ((f"{title} {key}", value) for key, value in pairs
                        if not key.startswith(("/v/disk/", "/v/memory/")))
        elif title == "namespace":
            for path, inode in pairs:
                yield f"has the host's {Path(path).name}", inode == host[Path(path).name]
        elif title == "content":
            for path, number, line in (line.split(":", 2) for line in lines if ":" in line):
                yield f"content {path}:{number}", line
        elif title == "status":
            yield from ((words[0], words[1:]) for words in (re.split(r":?\s+", line.strip())
                        for line in lines) if words[0] in PROCESS_FIELDS)
        elif title == "mountinfo":
            for words in map(str.split, lines):
                size = re.findall(r"size=\w+", words[-1]) if words[4] == "/v/memory" else []
                yield f"mount {words[4]}", " ".join([words[5], *size])
        elif title == "/etc/resolv.conf":
            # The kubelet orders the options at random.
            yield title, sorted(" ".join(sorted(line.split())) if line.startswith("options")
                                else line for line in lines)
        else:
            lines = [" ".join(line.split()) for line in lines if line[0] != "#"]
            if multicast := [line for line in lines if re.match("f[ef]0.::", line)]:
                yield title + " multicast", multicast
            yield title, [line for line in lines if line not in multicast]


def summarize(pod: Json, events: list[Json], out: Path, host: dict[str, str]) -> Summary:
    """`out` is the folder to which the pod's containers write."""
    found: Summary = dict([*of_status(pod), *of_events(events),
                           *of_log((out / "log").read_text())])
    own = {pod["metadata"]["uid"]: "UID", pod["spec"]["nodeName"]: "NODE",
           pod["status"].get("hostIP", "HOST-IP"): "HOST-IP"}
    pattern = r"(?<![\w/.])(%s)\b" % "|".join(map(re.escape, own))
    for path in out.glob("*.facts"):
        text = re.sub(pattern, lambda match: own[match[1]], path.read_text(errors="replace"))
        # A container may have run in an earlier sandbox, with another address.
        text = re.sub(r"(?<!nameserver )\b10\.(88|244)\.\d+\.\d+", "POD-IP", text)
        found.update((f"{path.stem} {key}", value) for key, value in of_facts(text, host))
    return found
