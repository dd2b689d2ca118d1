"""The seeded scenarios of tools/comparisons/controller-compare.

A scenario must have one outcome, although controllers and schedulers break ties at random. So
pods prefer the nodes of their pool in a fixed order, and steps that tell a workload's pods apart
by their node come last.
"""

import random
from collections.abc import Callable
from datetime import date, timedelta
from typing import Any, NamedTuple

from controller_compare_planes import Json, path_of
from controller_compare_site import POOL, SHARED, Site

KINDS = ["deployments", "statefulsets", "daemonsets", "jobs", "deployments", "replicasets",
         "statefulsets", "jobs", "cronjobs", "daemonsets", "replicationcontrollers"]
SELECTOR = {"matchLabels": {"app": "w"}}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
# CronJobs are due once a year, on days of this month.
MONTH = (date.today() - timedelta(days=180)).replace(day=1)


class Step(NamedTuple):
    label: str
    act: Callable[[Site], None]


class Scenario:
    """One workload named `w`, what surrounds it, and what happens to it."""

    def __init__(self, seed: int) -> None:
        self.chance = chance = random.Random(seed)
        self.kind = KINDS[(seed - 1) % len(KINDS)]
        self.steps: list[Step] = []
        self.images = ["web:1"]
        self.day = 0
        self.is_paused = False
        # Whether no pod can be stuck. Otherwise a DaemonSet's nodes are in no known order, and
        # upstream applies a StatefulSet's retention policy to only some of its claims.
        self.is_calm = True
        self.spec: Json = self.choose_spec()
        self.has_claims = self.kind == "statefulsets" and chance.random() < 0.5
        # Which of several pods that are created at once is refused must not matter.
        is_parallel = "Parallel" in self.spec.values() or "Indexed" in self.spec.values()
        self.has_quota = chance.random() < 0.25 and not is_parallel and self.kind != "cronjobs"
        self.has_budget = chance.random() < 0.3 and self.kind != "cronjobs"
        self.has_service = chance.random() < 0.4
        self.tolerates_loss = chance.random() < 0.3
        ending = chance.choice(["nodes", "nodes", "deletion", "deletion", "none"])
        if self.kind == "daemonsets" and self.has_quota and ending == "nodes":
            ending = "deletion"
        self.has_pool = ending == "nodes" or self.kind == "daemonsets"
        self.surround()
        self.add(f"create {self.kind} {self.spec}", self.create)
        if self.kind == "cronjobs":
            self.fire()
        if self.kind == "daemonsets" and ending == "nodes":
            self.change_nodes()
        for _ in range(chance.randint(3, 5)):
            chance.choice(self.moves())()
        if ending == "nodes" and (self.kind != "daemonsets" or self.is_calm):
            self.trouble_nodes()
        elif ending == "deletion":
            self.delete()

    def add(self, label: str, act: Callable[[Site], None]) -> None:
        self.steps.append(Step(label, act))

    def set_spec(self, **fields: Any) -> None:
        self.add(f"set {fields}", lambda site: site.patch(self.kind, "w", {"spec": fields}))

    # The workload and its surroundings

    def choose_spec(self) -> Json:
        choose = self.chance.choice
        replicas = {"replicas": self.chance.randint(2, 4)}
        history = {"revisionHistoryLimit": choose([0, 1, 10])}
        if self.kind == "deployments":
            surge, spare = choose([("25%", "25%"), (0, 1), (1, 0), ("50%", "50%"), (2, 1)])
            rolling = {"rollingUpdate": {"maxSurge": surge, "maxUnavailable": spare}}
            return {**replicas, **history,
                    "strategy": choose([rolling] * 3 + [{"type": "Recreate"}])}
        if self.kind == "statefulsets":
            return {**replicas, **history, "serviceName": "w",
                    "podManagementPolicy": choose(["OrderedReady", "OrderedReady", "Parallel"]),
                    "updateStrategy": choose([{}, {}, {}, {"type": "OnDelete"}]),
                    "persistentVolumeClaimRetentionPolicy": self.choose_retention()}
        if self.kind == "daemonsets":
            surge, spare = choose([(0, 1), (0, 2), (1, 0), ("50%", 0)])
            rolling = {"rollingUpdate": {"maxSurge": surge, "maxUnavailable": spare}}
            return {**history, "updateStrategy": choose([rolling] * 4 + [{"type": "OnDelete"}])}
        if self.kind == "cronjobs":
            return {"concurrencyPolicy": choose(["Allow", "Forbid", "Replace"]),
                    "successfulJobsHistoryLimit": choose([0, 1]), "failedJobsHistoryLimit": 1}
        return self.choose_job() if self.kind == "jobs" else replicas

    def choose_retention(self) -> Json:
        return {when: self.chance.choice(["Retain", "Delete"])
                for when in ("whenDeleted", "whenScaled")}

    def choose_job(self) -> Json:
        choose = self.chance.choice
        spec: Json = {"parallelism": choose([1, 2, 3]), "completions": choose([2, 3, 4]),
                      "backoffLimit": choose([0, 1, 6, 6])}
        rules = [{"action": "FailJob", "onExitCodes": {"operator": "In", "values": [42]}},
                 {"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]},
                 {"action": "Ignore", "onExitCodes": {"operator": "In", "values": [43]}}]
        indexed = {"completionMode": "Indexed"}
        spec |= choose([
            {}, {"completions": None}, {"ttlSecondsAfterFinished": 0}, indexed,
            {"podReplacementPolicy": "Failed"}, {"podFailurePolicy": {"rules": rules}},
            {**indexed, "successPolicy": {"rules": [{"succeededCount": 1}]}},
            {**indexed, "backoffLimit": None, "backoffLimitPerIndex": choose([0, 1]),
             "maxFailedIndexes": choose([1, None])}])
        return spec

    def template(self, site: Site) -> Json:
        preferences = [
            {"weight": 100 - 40 * rank, "preference": {"matchExpressions": [
                {"key": "slot", "operator": "In", "values": [slot]}]}}
            for rank, slot in enumerate(POOL)]
        spec = {
            "containers": [{"name": "main", "image": "web:1"}],
            "automountServiceAccountToken": False,
            # A quota stops counting a stuck pod after twice this time, and upstream's namespace
            # controller looks again after half of it.
            "terminationGracePeriodSeconds": 3600 if self.has_quota else 4,
            "nodeSelector": {"pool": site.tenant if self.has_pool else SHARED},
            "affinity": {"nodeAffinity": {
                "preferredDuringSchedulingIgnoredDuringExecution": preferences}},
            # Any constraint turns the schedulers' default spreading off.
            "topologySpreadConstraints": [
                {"maxSkew": 1000, "topologyKey": "pool", "whenUnsatisfiable": "DoNotSchedule",
                 "labelSelector": SELECTOR}],
            "tolerations": [
                {"key": "node.kubernetes.io/unreachable", "operator": "Exists",
                 "effect": "NoExecute", "tolerationSeconds": 3600 if self.tolerates_loss else 0}]}
        if self.kind in ("jobs", "cronjobs"):
            spec["restartPolicy"] = "OnFailure" if self.restarts_in_place() else "Never"
        return {"metadata": {"labels": {"app": "w"}}, "spec": spec}

    def restarts_in_place(self) -> bool:
        return self.kind == "jobs" and len(self.spec) == 3 and self.spec["backoffLimit"] == 1

    def create(self, site: Site) -> None:
        spec = {**self.spec, "template": self.template(site)}
        if self.kind == "cronjobs":
            job = {"backoffLimit": 0, "template": spec.pop("template")}
            spec |= {"schedule": f"0 0 1 {MONTH.month} *", "timeZone": "Etc/UTC",
                     "jobTemplate": {"spec": job}}
        elif self.kind != "jobs":
            spec["selector"] = {"app": "w"} if self.kind == "replicationcontrollers" else SELECTOR
        if self.has_claims:
            spec["volumeClaimTemplates"] = [
                {"metadata": {"name": "data"}, "spec": {**CLAIM, "storageClassName": site.tenant}}]
        site.create(self.kind, "w", spec=spec)

    def surround(self) -> None:
        quota = {"hard": {"pods": str(self.chance.randint(1, 4))}}
        budgets: list[Json] = [{"minAvailable": 2}, {"minAvailable": "50%"},
                               {"maxUnavailable": 1}, {"maxUnavailable": "50%"}]
        budget = self.chance.choice(budgets)
        service = {"selector": {"app": "w"}, "ports": [{"port": 80}], "clusterIP": "None",
                   "publishNotReadyAddresses": self.chance.random() < 0.3}
        self.is_calm = not self.has_quota

        def act(site: Site) -> None:
            site.prepare(self.has_pool)
            if self.has_quota:
                site.create("resourcequotas", "q", spec=quota)
            if self.has_budget:
                site.create("poddisruptionbudgets", "b", spec={**budget, "selector": SELECTOR})
            if self.has_service:
                site.create("services", "w", spec=service)
            for number in range(10 if self.has_claims else 0):
                site.create("persistentvolumes", f"{site.tenant}.{number}", spec={
                    "accessModes": CLAIM["accessModes"], "capacity": {"storage": "1Gi"},
                    "storageClassName": site.tenant, "hostPath": {"path": "/unused"}})

        parts = {f"quota {quota}": self.has_quota, f"budget {budget}": self.has_budget,
                 "service": self.has_service, "volumes": self.has_claims, "nodes": self.has_pool}
        self.add("prepare " + ", ".join(part for part, is_used in parts.items() if is_used), act)

    # Ordinary steps

    def moves(self) -> list[Callable[[], None]]:
        if self.kind == "cronjobs":
            return [self.fire, self.fire, self.finish_pod, self.finish_pod, self.pause,
                    self.delete_job]
        extra: list[Callable[[], None]] = [self.change_quota] * self.has_quota
        extra += [lambda: self.disturb("evict")] * self.has_budget
        if self.kind == "jobs":
            return [self.finish_pod] * 5 + [self.trouble_pod, self.pause, self.change_job, *extra]
        moves = [self.edit, self.edit, self.edit, self.trouble_pod, self.trouble_pod, *extra]
        if not self.is_calm:
            moves.append(lambda: self.add("heal pods", Site.heal))
        if self.kind != "daemonsets":
            moves += [lambda: self.set_spec(replicas=self.chance.randint(0, 5))] * 2
        return moves + [self.change_policy]

    def edit(self) -> None:
        number = len(self.images) + 1
        image = self.chance.choice(
            [f"web:{number}", f"broken:{number}", self.chance.choice(self.images)])
        self.images.append(image)
        self.is_calm &= not image.startswith("broken")
        path = "/spec/template/spec/containers/0/image"
        patch = [{"op": "replace", "path": path, "value": image}]
        self.add(
            f"image {image}", lambda site: site.patch(self.kind, "w", patch, "json-patch+json"))

    def change_policy(self) -> None:
        choose = self.chance.choice
        if self.chance.random() < 0.25:
            self.is_calm = False
            self.set_spec(minReadySeconds=590)
        elif self.kind == "deployments" and self.chance.random() < 0.7:
            self.pause()
        elif self.kind == "deployments":
            self.set_spec(minReadySeconds=0, progressDeadlineSeconds=1)
            self.set_spec(progressDeadlineSeconds=600)
        elif self.kind == "statefulsets":
            changes: list[Json] = [{"ordinals": {"start": 1}}]
            if not self.spec["updateStrategy"]:
                rolling = {"rollingUpdate": {"partition": choose([0, 1, 2])}}
                changes += [{"updateStrategy": rolling}] * 2
            if self.is_calm:
                changes.append({"persistentVolumeClaimRetentionPolicy": self.choose_retention()})
            self.set_spec(**choose(changes))
        else:
            self.set_spec(minReadySeconds=0)

    def pause(self) -> None:
        self.is_paused = not self.is_paused
        self.set_spec(**{"paused" if self.kind == "deployments" else "suspend": self.is_paused})

    def change_quota(self) -> None:
        hard = {"hard": {"pods": str(self.chance.randint(2, 8))}}
        self.add(f"quota {hard}", lambda site: site.patch("resourcequotas", "q", {"spec": hard}))

    def change_job(self) -> None:
        # Which index a smaller parallelism stops is a matter of chance.
        smallest = 3 if "completionMode" in self.spec else 0
        self.set_spec(**self.chance.choice(
            [{"parallelism": self.chance.randint(smallest, 3)}] * 2
            + [{"activeDeadlineSeconds": 1}]))

    def disturb(self, how: str) -> None:
        position = self.chance.random()
        self.add(f"{how} pod at {position:.2f}", lambda site: site.disturb(how, position))

    def trouble_pod(self) -> None:
        ways = ["delete", "unready", "stick", "hold"]
        if self.kind != "jobs":
            ways += ["exit 1", "exit 0", "relabel"]
        how = self.chance.choice(ways)
        self.is_calm &= how not in ("unready", "stick", "hold")
        self.disturb(how)

    def finish_pod(self) -> None:
        failures = ["restart"] if self.restarts_in_place() else ["exit 1", "exit 42", "exit 43"]
        self.disturb(self.chance.choice(["exit 0", self.chance.choice(failures)]))

    def fire(self) -> None:
        """Moves the yearly schedule to the next day, which has passed without a Job."""
        self.day += 1
        day = self.day

        def act(site: Site) -> None:
            # Only the last write may make it due: upstream never recovers from a conflict here.
            if day == 1:
                status = {"lastScheduleTime": f"{MONTH - timedelta(days=1)}T00:00:00Z"}
                site.patch("cronjobs", "w/status", {"status": status})
            else:
                site.patch("cronjobs", "w", {"spec": {"schedule": f"0 0 {day} {MONTH.month} *"}})
                site.poke("cronjobs")

        self.add(f"make day {day} due", act)

    def delete_job(self) -> None:
        def act(site: Site) -> None:
            for name in sorted(site.objects()["jobs"])[-1:]:
                site.delete("jobs", name)

        self.add("delete the latest job", act)

    # Nodes and deletion

    def change_nodes(self) -> None:
        slot = self.chance.choice(list(POOL))
        effect = self.chance.choice(["NoSchedule", "NoExecute", None])
        if effect:
            self.add(f"taint {slot} {effect}", lambda site: site.taint(slot, "test", effect))
        else:
            self.add(f"take {slot} out of the pool", lambda site: site.patch(
                "nodes", site.node(slot), {"metadata": {"labels": {"pool": None}}}))

    def trouble_nodes(self) -> None:
        how = self.chance.choice(["taint", "cordon", "pressure", "remove", "lose a", "lose a b"])
        if how == "taint":
            self.add("taint a NoExecute", lambda site: site.taint("a", "test", "NoExecute"))
            self.add("untaint a", lambda site: site.taint("a", "test", None))
        elif how == "cordon":
            self.add("cordon a", lambda site: site.patch(
                "nodes", site.node("a"), {"spec": {"unschedulable": True}}))
            self.disturb("evict")
        elif how == "pressure":
            self.add("disk pressure on a",
                     lambda site: site.nodes.report(site.node("a"), "DiskPressure"))
            self.disturb("delete")
        elif how == "remove":
            def remove(site: Site) -> None:
                site.nodes.live.discard(site.node("a"))
                site.delete("nodes", site.node("a"))

            self.add("remove a", remove)
        else:
            self.lose(how.split()[1:])

    def lose(self, slots: list[str]) -> None:
        def recover(site: Site) -> None:
            for slot in slots:
                site.nodes.report(site.node(slot))
                site.nodes.live.add(site.node(slot))
            site.wake_pods()

        self.add(f"lose {' and '.join(slots)}",
                 lambda site: site.nodes.live.difference_update(map(site.node, slots)))
        if self.chance.random() < 0.6:
            self.add("recover", recover)
        else:
            self.add("declare a out of service", lambda site: site.taint(
                "a", "node.kubernetes.io/out-of-service", "NoExecute"))

    def delete(self) -> None:
        how = self.chance.choice(["Orphan", "Orphan", "Foreground", "Background", "namespace"])
        if how == "namespace" and self.has_quota:
            how = "Background"
        if how == "namespace":
            self.add("heal pods", Site.heal)
            self.add("delete the namespace", lambda site: site.send(
                "DELETE", path_of("namespaces", "", site.tenant)))
            return
        self.add(f"delete {how}", lambda site: site.delete(self.kind, "w", how))
        if how != "Orphan":
            self.add("heal pods", Site.heal)
        elif self.kind not in ("jobs", "cronjobs") and (self.is_calm or not self.has_claims):
            self.add("create again", self.create)
