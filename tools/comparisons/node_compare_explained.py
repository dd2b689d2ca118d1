"""The differences from the kubelet that tools/comparisons/node-compare accepts."""

import re
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass

from node_compare_causes import Past, after_restart, is_abandoned, is_opened_token, is_repeated_init
from node_compare_summary import Summary


@dataclass(frozen=True)
class Difference:
    key: str
    ours: Summary
    theirs: Summary
    # Asks the kubelet's runtime about a container, by its name.
    lacks_earlier_run: Callable[[str], bool]
    past: Past
    oracle: str = "kubelet"

    @property
    def values(self) -> tuple[object, object]:
        return self.ours.get(self.key), self.theirs.get(self.key)

    def __str__(self) -> str:
        return f"{self.key}: Martlet {self.values[0]!r}, {self.oracle} {self.values[1]!r}"


@dataclass(frozen=True)
class Excuse:
    name: str
    keys: str
    holds: Callable[[Difference], bool]
    reason: str


def only_ours(difference: Difference) -> bool:
    return difference.values[1] is None


def has_ended(difference: Difference) -> bool:
    return None not in difference.values and (
        difference.theirs.get("phase") in ("Succeeded", "Failed"))


def is_rejected(difference: Difference) -> bool:
    return only_ours(difference) and difference.theirs.get("phase") == "Failed" and (
        "main0 state" not in difference.theirs)


def has_no_container(difference: Difference) -> bool:
    state = difference.theirs.get(difference.key.split()[0] + " state")
    return only_ours(difference) and isinstance(state, tuple) and state[0] != "running"


def is_forgotten(difference: Difference) -> bool:
    return only_ours(difference) and difference.lacks_earlier_run(difference.key.split()[0])


def is_closed_volume(difference: Difference) -> bool:
    ours, theirs = difference.values
    return ours == "drwxr-xr-x 0 0" and bool(re.fullmatch(r"drwxrw[xs]rw[xt] 0 \d+", str(theirs)))


# The kubelet judges a removed OnFailure container by the exit code of the run before, and fails the
# pod if that was 0. Martlet follows the restart policy. The pods part ways there, so Martlet's is
# compared with what it was before, and must then end when it is deleted.
ABANDONED = "pod failed for an earlier success"

EXCUSES: list[Excuse] = [
    Excuse("newer than 1.34", r"allocatedResources|resources|pod event ResizeStarted", only_ours,
           "Martlet follows Kubernetes 1.36, whose kubelet reports these."),
    Excuse("own variables", r"\w+ variable (POD_IP|MARTLET_VOLUMES)", only_ours,
           "Every release has set them, so that one pod spec runs on every runtime."),
    Excuse("multicast names", r"\w+ /etc/hosts multicast",
           lambda one: one.values[0] == ["ff02::1 ip6-allnodes", "ff02::2 ip6-allrouters"],
           "The kubelet gives these names addresses in fe00::/16, which are not multicast."),
    Excuse("closed volume roots",
           r"\w+ file (/v/(map|secret|optional|downward|projected|late)|/var/.*/serviceaccount)",
           is_closed_volume,
           "The kubelet leaves the root of a volume of API data writable for all, and relies on the"
           " read-only mount. Martlet's process runtime may have no such mount."),
    Excuse("nosuid memory", r"\w+ mount /v/memory",
           lambda one: str(one.values[0]).replace(",nosuid,nodev", "") == one.values[1],
           "Martlet mounts a volume in memory with nosuid and nodev, as runtimes mount /dev/shm."),
    Excuse("status of a rejected pod", r"condition \w+|hostIPs?", is_rejected,
           "The kubelet replaces the whole status, the scheduler's condition too. Martlet writes"
           " the conditions of any failed pod."),
    Excuse("size without a container", r"\w+ (allocatedResources|resources)", has_no_container,
           "The kubelet shows a size only while its runtime has a record of the container."),
    Excuse("generation of an ended pod", "observedGeneration",
           has_ended, "Each agent stops writing the status of an ended pod at another moment."),
    Excuse("address of an ended pod", "podIPs?",
           lambda one: only_ours(one) and one.theirs.get("phase") in ("Succeeded", "Failed"),
           "A restarted kubelet drops the address, because the sandbox no longer has it."),
    Excuse("reason of a pod that ended unstarted", r"condition (Containers)?Ready",
           lambda one: has_ended(one) and one.values == (
               ("False", "PodFailed"), ("False", "ContainersNotReady")),
           "The kubelet fails a deleted pod whose containers never started without working out"
           " its conditions again."),
    Excuse("forgotten last state", r"\w+ lastState", is_forgotten,
           "The kubelet forgets an earlier run of a restarted container once its runtime has no"
           " record of it. Martlet keeps it in the status."),
    Excuse("init container run twice", r"init\d+ .*",
           lambda one: is_repeated_init(one.key, one.ours, one.theirs, one.past),
           "While no main container runs, the kubelet repeats an init container of which its"
           " runtime has no record. Martlet knows from the status that it has succeeded."),
    Excuse("token after a debugger", r"\w+ file (/v/projected|/var/.*/serviceaccount)/token",
           lambda one: is_opened_token(one.key, one.ours, one.theirs, one.past),
           "Once a debugger has another user, the kubelet gives the next token to root, with the"
           " volume's mode unless there is an fsGroup. Martlet keeps its owner and mode."),
]


def differences(ours: Summary, theirs: Summary, lacks_earlier_run: Callable[[str], bool],
                past: Past) -> tuple[list[Difference], Counter[str]]:
    """Those without an excuse, and how often each excuse was used."""
    if is_abandoned(theirs, past):
        expected = after_restart(ours, past)
        return [Difference(key, ours, expected, lacks_earlier_run, past, "expected")
                for key in sorted({*ours, *expected})
                if ours.get(key) != expected.get(key)], Counter([ABANDONED])
    found: list[Difference] = []
    used: Counter[str] = Counter()
    for key in sorted({*ours, *theirs}):
        if ours.get(key) != theirs.get(key):
            difference = Difference(key, ours, theirs, lacks_earlier_run, past)
            names = [excuse.name for excuse in EXCUSES
                     if re.fullmatch(excuse.keys, key) and excuse.holds(difference)]
            used.update(names[:1])
            found += [] if names else [difference]
    return found, used
