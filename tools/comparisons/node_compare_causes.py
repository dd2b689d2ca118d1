"""Recognizes the situations in which the kubelet is wrong. It is no oracle there, so each rule also
says what Martlet must show."""

import re
from dataclasses import dataclass, field

from node_compare_summary import Json, Summary

RUNNING = ("running", None, None, "")
LOST = ("terminated", "ContainerStatusUnknown", 137, "")
# What the steps `edit` and `resize` change for a container's next run, with the new values.
EDITED: dict[str, str] = {
    r"variable (KEY|LABEL|M_a)|content /v/(map|projected)/(deep/)?a:1": "new",
    r"variable NESTED": r".*\(UNSET\)-new-.*", r"content /v/\w+/labels:1": 'app="new"'}
RESIZED: dict[str, str] = {r"variable CPU|content /v/\w+/cpu:1": "20",
                           r"variable MEMORY": f"40|{40 << 20}"}


@dataclass
class Past:
    """What the tool has done to a seed's pods."""

    spec: Json = field(default_factory=dict)
    verbs: set[str] = field(default_factory=set)
    # The containers whose latest run was removed while the agents were away.
    pruned: set[str] = field(default_factory=set)
    # Martlet's pod just before that, when it had been compared with the kubelet's.
    before: Summary = field(default_factory=dict)

    def running_mains(self) -> list[Json]:
        return [one for one in self.spec.get("containers", [])
                if self.before.get(one["name"] + " state") == RUNNING]

    def is_new_input(self, key: str, value: object) -> bool:
        changes = {**(EDITED if "edit" in self.verbs else {}),
                   **(RESIZED if "resize" in self.verbs else {})}
        return any(re.fullmatch(keys, key.partition(" ")[2]) and re.fullmatch(values, str(value))
                   for keys, values in changes.items())


def is_success(state: object) -> bool:
    return isinstance(state, tuple) and state[:3] == ("terminated", "Completed", 0)


def one_more(count: object) -> int | None:
    return count + 1 if isinstance(count, int) else None


def is_repeated_init(key: str, ours: Summary, theirs: Summary, past: Past) -> bool:
    """The kubelet ran a pruned init container once more, and Martlet left it as it was."""
    name, before = key.split()[0], past.before
    saw, count = f"{name} saw", f"{name} restartCount"
    has_lost_mains = all(theirs.get(one["name"] + " saw") != before.get(one["name"] + " saw")
                         for one in past.running_mains())
    return (name in past.pruned and is_success(before.get(f"{name} state")) and has_lost_mains
            and theirs.get(saw) == f"{before.get(saw)}, start, exit"
            and ours.get(key) == before.get(key)
            and (key in (saw, count) or past.is_new_input(key, theirs.get(key))))


def is_abandoned(theirs: Summary, past: Past) -> bool:
    """The kubelet failed the pod because of its pruned containers' earlier success."""
    mains = past.running_mains()
    return bool(mains) and theirs.get("phase") == "Failed" and "reason" not in theirs and all(
        one["name"] in past.pruned
        and one.get("restartPolicy", past.spec["restartPolicy"]) == "OnFailure"
        and is_success(past.before.get(one["name"] + " lastState"))
        and theirs.get(one["name"] + " state") == LOST for one in mains)


def after_restart(ours: Summary, past: Past) -> Summary:
    """What Martlet's pod must show once it has started the abandoned containers again."""
    expected = dict(past.before)
    expected["observedGeneration"] = one_more(expected.get("observedGeneration"))
    for one in past.running_mains():
        name = one["name"]
        hook = ", postStart" * ("exec" in one.get("lifecycle", {}).get("postStart", {}))
        expected |= {f"{name} saw": f"{expected[f'{name} saw']}, start{hook}",
                     f"{name} restartCount": one_more(expected[f"{name} restartCount"]),
                     f"{name} lastState": LOST}
        expected |= {key: value for key, value in ours.items()
                     if key.split()[0] == name and past.is_new_input(key, value)}
    return expected


def is_opened_token(key: str, ours: Summary, theirs: Summary, past: Past) -> bool:
    """A debugger is the only container with another user, and Martlet's token is still private."""
    security = past.spec.get("securityContext", {})
    users = {one.get("securityContext", {}).get("runAsUser", security.get("runAsUser"))
             for kind in ("initContainers", "containers") for one in past.spec.get(kind, [])}
    # The tool's debugger has the pod's user.
    if "debug" not in past.verbs or len(users) != 1 or users & {None, security.get("runAsUser")}:
        return False
    group = security.get("fsGroup", 0)
    mode = "-rw-r-----" if "fsGroup" in security else "-rw-------"
    return ours.get(key) == f"{mode} {users.pop()} {group}" and (
        str(theirs.get(key)).endswith(f" 0 {group}"))
