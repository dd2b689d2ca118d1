"""What node-compare does to the two pods of a seed, and how it knows that they have followed.
Each step is done to both, and ends with a condition, not after a time."""

import os
from collections.abc import Callable, Iterator
from pathlib import Path

import wire
from cluster import wait_for
from node_compare_causes import Past
from node_compare_images import PLAIN, RENAMED
from node_compare_inputs import add_claim, add_login, push
from node_compare_pods import GATE, OBSTACLES, REJECTIONS, Json, Scenario
from node_compare_site import BASE, SETUP_SECONDS_MAX, SIDES, THEIRS, Site
from node_compare_summary import Summary, statuses, summarize

Condition = Callable[["Twin"], bool]
# A step's name and the sign that a pod has followed it. Without one, the agents are to go away.
Wait = tuple[str, Condition | None]
REMOVAL = "removal"
BLOCKED = ("CreateContainerConfigError", "ErrImageNeverPull", "InvalidImageName", "ErrImagePull",
           "ImagePullBackOff")


def restarts(container: Json, policy: str, code: int) -> bool:
    for rule in container.get("restartPolicyRules", []):
        if (code in rule["exitCodes"]["values"]) == (rule["exitCodes"]["operator"] == "In"):
            return True
    policy = container.get("restartPolicy", policy)
    if container["name"].startswith("init"):
        return code != 0 and policy != "Never"
    return policy == "Always" or (policy == "OnFailure" and code != 0)


class Twin:
    """A seed's pod on one side."""

    def __init__(self, site: Site, scenario: Scenario, prefix: str, side: str) -> None:
        self.site, self.side, self.name = site, side, f"{prefix}-{side}"
        self.path = f"{BASE}/pods/{self.name}"
        self.out: Path = site.folder / "out" / self.name
        self.is_blocked = scenario.obstacle in (*OBSTACLES, "volume", "path", "hostname")
        # Containers that must not be shown as running any more.
        self.ended: set[str] = set()
        containers = scenario.spec["initContainers"] + scenario.spec["containers"]
        self.specs: dict[str, Json] = {one["name"]: one for one in containers}
        self.host = {kind: str(os.stat(f"/proc/{site.machines[side].pid}/ns/{kind}").st_ino)
                     for kind in ("net", "ipc", "pid")}
        self.out.mkdir(parents=True)
        for name in [*self.specs, "debug"]:
            os.mkfifo(self.out / f"{name}.pipe")
            (self.out / f"{name}.ready").touch()
            (self.out / f"{name}.live").touch()
        (self.out / "log").touch()
        # Also for a user without root, and for root without its capabilities.
        for path in self.out, *self.out.iterdir():
            path.chmod(0o777)
        if "claim" in scenario.volumes:
            add_claim(site, self.name, side, scenario.claim_source, self.out / "claim")
        self.written = site.send(
            "POST", BASE + "/pods", scenario.pod(prefix, side, str(self.out), site.registry.host))

    @property
    def pod(self) -> Json:
        """Never older than the tool's own last write."""
        return max(self.site.pods.get(self.name, self.written), self.written,
                   key=lambda pod: int(pod["metadata"]["resourceVersion"]))

    def status(self, name: str) -> Json:
        return next((one for one in statuses(self.pod) if one["name"] == name), {"state": {}})

    def summary(self) -> Summary:
        return summarize(self.pod, list(self.site.events[self.name].values()), self.out, self.host)

    def lacks_earlier_run(self, name: str) -> bool:
        """Whether the runtime has no record of a container but the one that the status shows."""
        shown = self.status(name).get("containerID", "").rpartition("/")[2].encode()
        records = self.site.listed(self.side, "Containers", self.pod["metadata"]["uid"], name)
        return set(records) <= {shown}

    def patch(self, patch: Json, subresource: str = "") -> None:
        self.written = self.site.send("PATCH", self.path + subresource, patch)

    def note(self, text: str) -> None:
        with open(self.out / "log", "a") as log:
            log.write(f"step {text}\n")

    def tell(self, name: str, line: str) -> bool:
        """Has a container run a line of shell. False if it is not listening."""
        try:
            pipe = os.open(self.out / f"{name}.pipe", os.O_WRONLY | os.O_NONBLOCK)
        except OSError:
            return False
        try:
            os.write(pipe, line.encode())
        finally:
            os.close(pipe)
        return True

    def expect_end(self, *names: str) -> None:
        self.ended |= {self.status(name)["containerID"] for name in names}

    def running(self) -> list[str]:
        return [one["name"] for one in statuses(self.pod) if "running" in one["state"]]

    def has_ended(self) -> bool:
        return self.pod["status"]["phase"] in ("Succeeded", "Failed") and not self.running()

    def would_run_again(self) -> set[str]:
        """The containers without whose records the kubelet runs something twice that must run once.
        Martlet does not, so the pods would part ways."""
        if self.has_ended():
            return set()
        mains = [name for name in self.running() if name.startswith("main")]
        found = {name for name, spec in self.specs.items() if not name.startswith("init") and (
            name not in self.running()
            or not restarts(spec, self.pod["spec"]["restartPolicy"], 137))}
        if self.pod["spec"].get("initContainers"):
            found |= set(mains[:1] or self.specs)
        return found

    def is_settled(self) -> bool:
        """Whether the agent has nothing left to do, by what the status shows."""
        pod = self.pod
        if self.has_ended():
            return True
        if "deletionTimestamp" in pod["metadata"] or (
                pod["status"].get("observedGeneration") != pod["metadata"]["generation"]):
            return False
        if self.is_blocked and not any(one.get("containerID") for one in statuses(pod)) and any(
                event["reason"] in ("FailedMount", "FailedCreatePodSandBox")
                for event in self.site.events[self.name].values()):
            return True
        return all(map(self.is_at_rest, self.specs)) and any(
            name.startswith("main") and "terminated" not in self.status(name)["state"]
            for name in self.specs)

    def is_at_rest(self, name: str) -> bool:
        status, spec = self.status(name), self.specs[name]
        if "running" in status["state"]:
            is_ready = "readinessProbe" not in spec or (self.out / f"{name}.ready").exists()
            return (status["containerID"] not in self.ended and self.tell(name, "")
                    and (name == "debug" or (status["started"] and status["ready"] == is_ready)))
        if end := status["state"].get("terminated"):
            return not restarts(spec, self.pod["spec"]["restartPolicy"], end["exitCode"])
        return self.is_blocked and status["state"].get("waiting", {}).get("reason") in BLOCKED


def always(twin: Twin) -> bool:
    return True


class Attempt:
    """One play of a seed."""

    def __init__(self, site: Site, scenario: Scenario, number: int) -> None:
        self.site, self.scenario, self.number = site, scenario, number
        self.prefix = f"s{scenario.seed}-{number}"
        site.send("POST", BASE + "/configmaps", {
            "metadata": {"name": self.prefix + "-settings"}, "data": {"a": "1", "b.c": "2"},
            "binaryData": {"raw": "Ymlu"}})
        if "imagePullSecrets" in scenario.spec and scenario.obstacle != "tag":
            push(site, self.prefix)
        self.twins = [Twin(site, scenario, self.prefix, side) for side in SIDES]
        self.theirs = self.twins[SIDES.index(THEIRS)]
        self.past = Past(scenario.spec)
        # After an accepted difference that ends only one of the pods, no step can be compared.
        self.has_parted = False

    def steps(self) -> Iterator[Wait]:
        yield "start", always
        # What a restarted kubelet shows of a pod that it has rejected is of no use to anyone.
        if self.scenario.obstacle not in REJECTIONS:
            yield from self.life()
        self.delete()
        for twin in self.twins:
            twin.patch({"metadata": {"finalizers": None}})
        yield REMOVAL, lambda twin: twin.name not in self.site.pods

    def supply(self, obstacle: str) -> None:
        if obstacle == "tag":
            push(self.site, self.prefix)
        elif obstacle == "login":
            add_login(self.site, self.prefix + "-late", "apart")
        else:
            self.site.send("POST", BASE + "/secrets", {
                "metadata": {"name": self.prefix + "-late"}, "stringData": {"late": "here"}})

    def life(self) -> Iterator[Wait]:
        if self.scenario.obstacle in ("key", "volume", "login", "tag"):
            self.supply(self.scenario.obstacle)
            for twin in self.twins:
                twin.is_blocked = False
            yield f"the missing {self.scenario.obstacle}", always
        if "readinessGates" in self.scenario.spec:
            gate = {"type": GATE, "status": "True"}
            for twin in self.twins:
                twin.patch({"status": {"conditions": [gate]}}, "/status")
            yield "gate", always
        for step in self.scenario.before:
            yield from self.step(step)
        yield "away", None
        yield f"the agent's restart, with {self.scenario.away}", always
        for step in [] if self.has_parted else self.scenario.after:
            yield from self.step(step)
        self.delete()
        yield "delete", always

    def choose(self, fits: Callable[[Json], bool]) -> str | None:
        """A container that runs on both sides."""
        names = [name for name, spec in self.theirs.specs.items() if name != "debug" and fits(spec)
                 and all(name in twin.running() for twin in self.twins)]
        return str(self.scenario.pick(*names)) if names else None

    def step(self, step: str) -> Iterator[Wait]:
        """Does nothing if the pod has no container for the step."""
        verb = step.split()[0]
        needs: dict[str, Callable[[Json], bool]] = {
            # The probe would race with the exit.
            "exit": lambda spec: "livenessProbe" not in spec,
            "unready": lambda spec: "readinessProbe" in spec,
            "unlive": lambda spec: "livenessProbe" in spec,
            "image": lambda spec: spec["image"] == PLAIN,
            "resize": lambda spec: "requests" in spec["resources"]
            and "resources" not in self.scenario.spec}
        name = self.choose(needs.get(verb, lambda spec: True))
        if name is None or (verb == "debug" and "debug" in self.theirs.specs):
            return
        self.past.verbs.add(verb)
        if verb == "edit":
            self.site.send("PATCH", f"{BASE}/configmaps/{self.prefix}-settings",
                           {"data": {"a": "new"}})
        for twin in self.twins:
            twin.note(step)
        conditions = {twin: getattr(self, verb)(twin, name, *step.split()[1:])
                      for twin in self.twins}
        yield f"{step} {name}", lambda twin: (conditions[twin] or always)(twin)
        if verb in ("resize", "edit") and all(name in twin.running() for twin in self.twins):
            for twin in self.twins:
                (twin.out / f"{name}.facts").unlink()
                twin.tell(name, "look\n")
            yield f"a look after {step} {name}", lambda twin: (twin.out / f"{name}.facts").exists()

    def exit(self, twin: Twin, name: str, code: str) -> None:
        twin.expect_end(name)
        twin.tell(name, f"leave; exit {code}\n")

    def unready(self, twin: Twin, name: str) -> None:
        (twin.out / f"{name}.ready").unlink(missing_ok=True)

    def unlive(self, twin: Twin, name: str) -> None:
        twin.expect_end(name)
        (twin.out / f"{name}.live").unlink()

    def edit(self, twin: Twin, name: str) -> Condition:
        """Changes a label, after the ConfigMap. Waits for the files that the container can read."""
        twin.patch({"metadata": {"labels": {"app": "new"}}})
        files = "/v/map/a /v/map/deep/a /v/downward/labels /v/projected/labels /v/projected/deep/a"
        twin.tell(name, f"for f in {files}; do test ! -r $f || await grep -q new $f; done;"
                        " : >/out/edited\n")
        return lambda twin: (twin.out / "edited").exists()

    def image(self, twin: Twin, name: str) -> None:
        if twin.status(name)["image"] != RENAMED:
            twin.expect_end(name)
            twin.patch(self.for_container(name, {"image": RENAMED}))

    def resize(self, twin: Twin, name: str) -> Condition:
        size: Json = {"requests": {"cpu": "20m", "memory": "40Mi"}}
        if "limits" in twin.specs[name]["resources"]:
            size["limits"] = {"cpu": "600m", "memory": "80Mi"}
        twin.patch(self.for_container(name, {"resources": size}), "/resize")
        return lambda twin: twin.has_ended() or "terminated" in twin.status(name)["state"] or (
            twin.status(name).get("resources", {}).get("requests", {}).get("cpu") == "20m")

    def debug(self, twin: Twin, name: str) -> None:
        target = name if self.scenario.seed % 2 else ""
        own = {"NAME": "debug", "ROLE": "stubborn" if self.scenario.is_stubborn else "serves",
               "STOP_CODE": "0", "TARGET": target}
        sidecars = [one for one in twin.running() if one.startswith("side")]
        if sidecars and not target.startswith("main"):
            own["FOLLOWS"] = target or sidecars[0]
        container = {
            "name": "debug", "image": PLAIN,
            "env": [{"name": key, "value": value} for key, value in own.items()],
            "volumeMounts": [{"name": "out", "mountPath": "/out"}],
            **({"targetContainerName": target} if target else {})}
        twin.patch({"spec": {"ephemeralContainers": [container]}}, "/ephemeralcontainers")
        twin.specs["debug"] = {**container, "restartPolicy": "Never"}

    def deadline(self, twin: Twin, name: str) -> Condition:
        (twin.out / "ending").touch()
        twin.patch({"spec": {"activeDeadlineSeconds": 1}})
        return Twin.has_ended

    def for_container(self, name: str, patch: Json) -> Json:
        kind = "containers" if name.startswith("main") else "initContainers"
        return {"spec": {kind: [{"name": name, **patch}]}}

    def delete(self) -> None:
        for twin in self.twins:
            if "deletionTimestamp" not in twin.pod["metadata"]:
                twin.note("delete")
                (twin.out / "deleted").touch()
                (twin.out / "ending").touch()
                twin.written = self.site.send("DELETE", twin.path)

    def while_away(self, ours: Summary) -> None:
        self.past.before = ours
        away = self.scenario.away
        name = self.choose(lambda spec: True)
        if away == "delete":
            self.delete()
        for twin in self.twins:
            if not twin.has_ended():
                # The new agent shows by its observedGeneration that it has looked at the pod.
                more = [*twin.pod["spec"]["tolerations"], {"key": "new", "operator": "Exists"}]
                twin.patch({"spec": {"tolerations": more}})
            self.disturb(twin, away, name)

    def disturb(self, twin: Twin, away: str, name: str | None) -> None:
        side, uid = twin.side, twin.pod["metadata"]["uid"]
        ids = {one["name"]: one["containerID"].split("//")[1].encode()
               for one in statuses(twin.pod) if "containerID" in one}
        running = twin.running()
        if away.startswith("exit") and name:
            self.exit(twin, name, away.split()[1])
            wait_for("the exit", lambda: not self.site.is_running(side, ids[name]),
                     SETUP_SECONDS_MAX)
        # In a new sandbox, the kubelet ignores the restart policies of single containers.
        elif away == "stop sandbox" and not any(
                "restartPolicy" in one for one in self.scenario.spec["containers"]):
            twin.expect_end(*running)
            for sandbox in self.site.listed(side, "PodSandbox", uid):
                self.site.call(side, "StopPodSandbox", wire.field(1, sandbox))
        elif away.startswith("prune"):
            spared = {"prune all": set(), "prune one": set(ids) - {name}}.get(away, set(running))
            spared |= twin.would_run_again()
            twin.expect_end(*set(running) - spared)
            if twin is self.theirs:
                self.past.pruned = set(ids) - spared
            for container in self.site.listed(side, "Containers", uid):
                if container not in map(ids.get, spared):
                    self.site.call(side, "RemoveContainer", wire.field(1, container))

    def abandon(self) -> None:
        for twin in self.twins:
            for name in twin.specs:
                twin.tell(name, "exit\n")
            if twin.name in self.site.pods:
                self.site.send("DELETE", twin.path + "?gracePeriodSeconds=0")
                twin.patch({"metadata": {"finalizers": None}})
