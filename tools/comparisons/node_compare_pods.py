"""The pod of each seed of tools/comparisons/node-compare, and what is done to it."""

import json
import random
from typing import Any

from node_compare_images import CONFIGURED, PLAIN, PULLED

Json = dict[str, Any]
FINALIZER = "example.com/compare"
GATE = "example.com/gate"
# No grace period or probe of a pod that is meant to stop by itself runs out, whatever the load.
LONG_SECONDS = 1800
NOT_VARIED = {
    "only the scheduler reads them": "schedulerName preemptionPolicy topologySpreadConstraints"
                                     " schedulingGates schedulingGroup",
    "the kubelet's host has no drivers or port mapping":
        "resourceClaims volumeDevices hostPort hostIP protocol",
    "they need a newer containerd, a security module, shared mounts or Windows":
        "hostUsers seLinuxOptions seLinuxChangePolicy appArmorProfile mountPropagation"
        " windowsOptions",
    "Martlet refuses them": "stopSignal clusterTrustBundle podCertificate",
    "the file's format has changed since 1.34": "fileKeyRef",
    "the containers serve only plain HTTP": "grpc scheme"}
# Why a pod is rejected, or why its last container does not start.
REJECTIONS: dict[str, Json] = {
    "selector": {"nodeSelector": {"absent": "label"}},
    "affinity": {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
        "nodeSelectorTerms": [{"matchExpressions": [{"key": "absent", "operator": "Exists"}]}]}}}},
    "sysctl": {"securityContext": {"sysctls": [{"name": "kernel.msgmax", "value": "9000"}]}},
    "size": {"resources": {"requests": {"cpu": "900"}}}}
OBSTACLES: dict[str, Json] = {
    "key": {"envFrom": [{"secretRef": {"name": "@late"}}]},
    "root": {"image": PLAIN, "securityContext": {"runAsNonRoot": True, "runAsUser": 0}},
    "image": {"image": "martlet.local/absent:1", "imagePullPolicy": "Never"},
    "name": {"image": "martlet.local/Capitals:1"},
    "login": {"image": PULLED, "imagePullPolicy": "IfNotPresent"},
    "tag": {"image": PULLED, "imagePullPolicy": "Always"}}
RIGHT_LOGINS = ("apart", "joined", "url", "path", "old")
WRONG_LOGINS = ("wrong", "elsewhere")
# With this many characters, a host name in the subdomain has the 64 that the kernel allows.
HOSTNAME_LENGTH_MAX = 64 - len(".cellar.default.svc.cluster.local")


def shell(script: str) -> Json:
    return {"exec": {"command": ["sh", "-c", script]}}


def field(path: str) -> Json:
    return {"fieldRef": {"fieldPath": path}}


class Scenario:
    """In `spec`, `@` stands for the prefix of the attempt's objects, `/OUT` for a folder, `NODE`
    for the node's name and `REGISTRY` for the registry's address."""

    def __init__(self, seed: int) -> None:
        self.seed = seed
        self.random = random.Random(seed)
        self.policy = self.pick("Always", "Always", "OnFailure", "Never")
        # Its containers ignore signals, so it has a short grace period and no hooks.
        self.is_stubborn = self.chance(0.1)
        self.has_host_network = self.chance(0.12)
        self.is_guaranteed = self.chance(0.08)
        self.ports = iter(range(10000 + seed % 2000 * 10, 32000))
        self.volumes = self.some(self.volume_choices(), 0.25)
        first = [self.container(f"init{n}", self.pick(*["succeeds"] * 4, "flaky"))
                 for n in range(self.pick(0, 0, 0, 1, 1, 2))]
        first += [self.container(f"side{n}", "serves")
                  for n in range(0 if self.is_stubborn else self.pick(0, 0, 0, 0, 1, 1, 2))]
        self.random.shuffle(first)
        mains = [self.container(f"main{n}", self.main_role()) for n in range(self.pick(1, 1, 2))]
        hooked = [one["name"] for one in first
                  if {"exec", "httpGet"} & set(one.get("lifecycle", {}).get("preStop", {}))]
        for main in mains:
            main["env"].append({"name": "AWAITS", "value": " ".join(hooked)})
        self.spec: Json = {"initContainers": first, "containers": mains, **self.pod_fields()}
        obstacles = [*REJECTIONS, *OBSTACLES, "key", "volume", "volume", "command", "path",
                     "hostname"]
        self.obstacle: str = self.pick(*obstacles) if self.chance(0.25) else ""
        self.claim_source: str = self.pick("local", "local", "hostPath")
        self.add_pulls()
        self.approach_limits()
        self.add_obstacle()
        steps = ["exit 0", "exit 3", "exit 42", "unready", "unlive", "unlive", "edit", "image",
                 "resize", "debug"]
        self.before = self.random.sample(steps, self.pick(1, 2, 3))
        self.away = self.pick("nothing", "prune ended", "prune ended", "prune all", "prune one",
                              "stop sandbox", "exit 0", "exit 3", "delete")
        self.after = self.random.sample([*steps, "deadline"], self.pick(0, 1, 1))

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def pick(self, *choices: Any) -> Any:
        return self.random.choice(choices)

    def some(self, choices: Json, share: float = 0.3) -> Json:
        return {key: value for key, value in choices.items() if self.chance(share)}

    def main_role(self) -> str:
        """No container ends again and again, because a back-off has no settled state."""
        ending = {"Always": [], "OnFailure": ["succeeds", "flaky"], "Never": ["succeeds", "fails"]}
        return str(self.pick(*["stubborn" if self.is_stubborn else "serves"] * 6,
                             *ending[self.policy]))

    def pod_fields(self) -> Json:
        spec: Json = {
            "restartPolicy": self.policy, "tolerations": [{"operator": "Exists"}],
            "terminationGracePeriodSeconds": 2 if self.is_stubborn else LONG_SECONDS,
            "dnsPolicy": self.pick("ClusterFirst", "ClusterFirstWithHostNet", "Default", "None"),
            "volumes": [{"name": "out", "hostPath": {"path": "/OUT"}},
                        *({"name": name, **source} for name, source in self.volumes.items())],
            "securityContext": self.some({
                "runAsUser": 4100, "fsGroup": 4200,
                "supplementalGroups": [4300], "supplementalGroupsPolicy": "Merge",
                "fsGroupChangePolicy": self.pick("OnRootMismatch", "Always"),
                "seccompProfile": {"type": "RuntimeDefault"}}),
            **self.some({
                "hostname": "larder", "subdomain": "cellar", "automountServiceAccountToken": False,
                "enableServiceLinks": False, "serviceAccountName": "cook", "os": {"name": "linux"},
                "hostAliases": [{"ip": "192.0.2.9", "hostnames": ["alias", "alias2"]}]}),
            **self.some({"hostIPC": True, "readinessGates": [{"conditionType": GATE}],
                         "runtimeClassName": "plain", "priorityClassName": "system-node-critical",
                         self.pick("hostPID", "shareProcessNamespace"): True}, 0.12)}
        # containerd refuses the kubelet's sandbox for a group without a user.
        if "runAsUser" in spec["securityContext"] and self.chance(0.5):
            spec["securityContext"]["runAsGroup"] = 4150
        if spec["dnsPolicy"] == "None" or self.chance(0.3):
            spec["dnsConfig"] = {"nameservers": ["192.0.2.53"], **self.some({
                "searches": ["a.test", "host.test"],
                "options": [{"name": "ndots", "value": "2"}, {"name": "edns0"}]}, 0.5)}
        if self.has_host_network:
            spec["hostNetwork"] = True
        else:
            spec |= self.some(self.pick({"setHostnameAsFQDN": True}, {"hostnameOverride": "o.p"}))
            if "hostIPC" not in spec and self.chance(0.3):
                spec["securityContext"]["sysctls"] = [
                    {"name": "net.ipv4.tcp_fin_timeout", "value": "41"},
                    {"name": "kernel/shm_rmid_forced", "value": "1"}]
        if not self.is_guaranteed and self.chance(0.08):
            spec["resources"] = {"limits": {"cpu": "900m", "memory": "300Mi"},
                                 "requests": {"cpu": "80m", "memory": "200Mi"}}
        if self.chance(0.15):
            spec["volumes"].append({"name": "unused", "secret": {"secretName": "absent"}})
        return spec

    def add_pulls(self) -> None:
        is_hindered = self.obstacle in ("login", "tag")
        if not is_hindered and not self.chance(0.35):
            return
        names = [*self.some(dict.fromkeys([*WRONG_LOGINS, "absent"])),
                 "@late" if self.obstacle == "login" else self.pick(*RIGHT_LOGINS)]
        self.spec["imagePullSecrets"] = [{"name": name} for name in names]
        if not is_hindered:
            container = self.pick(*self.spec["initContainers"], *self.spec["containers"])
            container |= {"image": PULLED, "imagePullPolicy": self.pick("Always", "IfNotPresent")}

    def around(self, limit: int) -> int:
        return int(self.pick(limit - 1, limit, limit + 1))

    def approach_limits(self) -> None:
        """Sets values just below, at and above those at which an agent cuts, rounds or refuses."""
        for container in self.spec["initContainers"] + self.spec["containers"]:
            # A termination message has at most 4,096 bytes, or 80 lines and 2,048 bytes of log.
            words = self.some({"MESSAGE_BYTES": self.around(4096), "LOG_LINES": self.around(80),
                               "LOG_PADDING": "." * self.around(6)}, 0.4)
            container["env"] += [{"name": key, "value": str(value)} for key, value in words.items()]
            # A cgroup has at least two shares.
            if "requests" in container["resources"] and self.chance(0.3):
                container["resources"]["requests"]["cpu"] = f"{self.around(2)}m"
        # A resolver has at most three servers and 32 search domains, with those of the policy.
        if "dnsConfig" in self.spec:
            self.spec["dnsConfig"] |= self.some({
                "nameservers": [f"192.0.2.{53 + n}" for n in range(self.around(2))],
                "searches": [f"d{n}.test" for n in range(self.around(self.pick(28, 31)))]}, 0.5)
        if self.obstacle == "hostname" and self.has_host_network:
            self.obstacle = ""
        if self.obstacle == "hostname" or ("setHostnameAsFQDN" in self.spec and self.chance(0.5)):
            self.spec.pop("hostnameOverride", None)
            self.spec |= {"setHostnameAsFQDN": True, "subdomain": "cellar",
                          "hostname": "h" * (HOSTNAME_LENGTH_MAX + (self.obstacle == "hostname"))}

    def add_obstacle(self) -> None:
        last = self.spec["containers"][-1]
        self.spec |= REJECTIONS.get(self.obstacle, {})
        last |= OBSTACLES.get(self.obstacle, {})
        if self.obstacle in REJECTIONS:
            # The kubelet would evict other seeds' pods to make room for it.
            self.spec.pop("priorityClassName", None)
        if self.obstacle in ("volume", "path"):
            source = ({"secret": {"secretName": "@late"}} if self.obstacle == "volume"
                      else {"hostPath": {"path": "/OUT/log", "type": "Directory"}})
            self.spec["volumes"].append({"name": "late", **source})
            last["volumeMounts"].append({"name": "late", "mountPath": "/v/late"})
        if self.obstacle == "command":
            last |= {"command": ["absent"], "restartPolicy": "Never", "restartPolicyRules": []}

    def volume_choices(self) -> Json:
        def mode() -> Json:
            return self.some({"defaultMode": self.pick(0o400, 0o440, 0o755)})

        items = [{"key": "a", "path": "deep/a", "mode": 0o604}]
        own = [{"path": "labels", **field("metadata.labels")},
               {"path": "note", "mode": 0o444, **field("metadata.annotations['note']")},
               {"path": "cpu", "resourceFieldRef": {
                   "containerName": "main0", "resource": "requests.cpu", "divisor": "1m"}}]
        return {
            "disk": {"emptyDir": self.some({"sizeLimit": "1Gi"})},
            # The memory limits of pods are 64 MiB for each container, or 300 MiB.
            "memory": {"emptyDir": {
                "medium": "Memory", "sizeLimit": f"{self.around(self.pick(64, 128, 300))}Mi"}},
            "claim": {"persistentVolumeClaim": {
                "claimName": "@NODE", **self.some({"readOnly": True})}},
            "map": {"configMap": {"name": "@settings", **mode(), **self.some({"items": items})}},
            "secret": {"secret": {"secretName": "words", **mode()}},
            "optional": self.pick({"configMap": {"name": "absent", "optional": True}},
                                  {"secret": {"secretName": "absent", "optional": True}}),
            "downward": {"downwardAPI": {"items": own, **mode()}},
            "host": {"hostPath": {"path": "/OUT/made",
                                  "type": self.pick("DirectoryOrCreate", "FileOrCreate")}},
            "projected": {"projected": {**mode(), "sources": [
                {"secret": {"name": "words"}}, {"downwardAPI": {"items": own}},
                {"configMap": {"name": "@settings", "items": items}},
                {"serviceAccountToken": {"path": "token", "audience": "shop"}}]}}}

    def variables(self) -> list[Json]:
        def resource(name: str, divisor: str) -> Json:
            return {"valueFrom": {"resourceFieldRef": {"resource": name, "divisor": divisor}}}

        path = self.pick("metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName",
                         "spec.serviceAccountName", "status.hostIP", "status.hostIPs",
                         "status.podIP", "status.podIPs", "metadata.annotations['note']")
        choices = self.some({
            "PLAIN": {"value": "two words"}, "EMPTY": {}, "a.b-c": {"value": "odd name"},
            "NESTED": {"value": "$(NAME)-$$(NAME)-$(UNSET)-$(M_a)-$(SHOP_1_SERVICE_PORT)-$("},
            "KEY": {"valueFrom": {"configMapKeyRef": {"name": "@settings", "key": "a"}}},
            "WORD": {"valueFrom": {"secretKeyRef": {"name": "words", "key": "w"}}},
            "MAYBE": {"valueFrom": {"secretKeyRef": {"name": "no", "key": "w", "optional": True}}},
            "FIELD": {"valueFrom": field(path)}, "SHOP_1_PORT": {"value": "own"},
            "LABEL": {"valueFrom": field("metadata.labels['app']")},
            "CPU": resource("requests.cpu", self.pick("1m", "1")),
            "MEMORY": resource("requests.memory", self.pick("1Mi", "1", "1G"))})
        return [{"name": name, **source} for name, source in choices.items()]

    def mounts(self) -> list[Json]:
        found = [{"name": "out", "mountPath": "/out"}]
        parts: dict[str, Json] = {
            "disk": {"subPathExpr": "$(NAME)/part"}, "memory": {"subPath": "a/b"},
            "secret": {"subPath": "w"}, "claim": {"subPath": "old"}}
        for name in self.volumes:
            more = self.some({"readOnly": True, **parts.get(name, {})})
            if "readOnly" in more and self.chance(0.3):
                more["recursiveReadOnly"] = self.pick("IfPossible", "Disabled")
            if self.chance(0.7):
                found.append({"name": name, "mountPath": "/v/" + name, **more})
        return found

    def security(self) -> Json:
        if self.chance(0.05):
            return {"privileged": True}
        security = self.some({
            "runAsUser": 4101, "runAsGroup": 4102, "readOnlyRootFilesystem": True,
            "allowPrivilegeEscalation": False, "procMount": "Default",
            "seccompProfile": {"type": self.pick("Unconfined", "RuntimeDefault")},
            "capabilities": self.pick({"drop": ["ALL"]}, {"add": ["NET_ADMIN"]},
                                      {"drop": ["ALL"], "add": ["CHOWN"]})}, 0.25)
        if "runAsUser" in security and self.chance(0.5):
            security["runAsNonRoot"] = True
        return security

    def container(self, name: str, role: str) -> Json:
        message = self.pick("/dev/termination-log", "/tmp/last-words")
        own = {"NAME": name, "ROLE": role, "MESSAGE": message, "STOP_CODE": self.pick("0", "143")}
        sizes = [{}, {"requests": {"cpu": "10m", "memory": "16Mi", "ephemeral-storage": "1Mi"}},
                 {"limits": {"cpu": "500m", "memory": "64Mi"},
                  "requests": {"cpu": "5m", "memory": "32Mi"}}]
        container: Json = {
            "name": name, "image": self.pick(PLAIN, PLAIN, CONFIGURED),
            "imagePullPolicy": self.pick("IfNotPresent", "Never"),
            "env": [{"name": key, "value": value} for key, value in own.items()] + self.variables(),
            "volumeMounts": self.mounts(), "securityContext": self.security(),
            "terminationMessagePath": message,
            "resources": ({"limits": {"cpu": "100m", "memory": "64Mi"}} if self.is_guaranteed
                          else self.pick(*sizes)),
            **self.some({
                "command": ["observe", "$(NAME)"], "workingDir": self.pick("/tmp", "/v"),
                "terminationMessagePolicy": "FallbackToLogsOnError",
                "envFrom": [{"configMapRef": {"name": "@settings"}, "prefix": "M_"},
                            {"secretRef": {"name": "words"}},
                            {"configMapRef": {"name": "absent", "optional": True}}]}),
            **self.some({"tty": True, "stdin": True, "stdinOnce": True}, 0.15)}
        if self.chance(0.3):
            container["args"] = ["observe", "$(NAME)", "$$(NAME)", "$(UNSET)", ""]
        if name.startswith("side"):
            container["restartPolicy"] = "Always"
        elif role == "serves" and self.chance(0.15):
            container["restartPolicy"] = self.pick("Always", "OnFailure", "Never")
            container["restartPolicyRules"] = self.pick([], [{"action": "Restart", "exitCodes": (
                self.pick({"operator": "In", "values": [42]},
                          {"operator": "NotIn", "values": [0, 3, 137, 143]}))}])
        if role == "serves":
            self.add_checks(container)
            if self.policy != "Never" and self.chance(0.3):
                container["resizePolicy"] = [
                    {"resourceName": "memory", "restartPolicy": "RestartContainer"}]
        return container

    def add_checks(self, container: Json) -> None:
        def get(path: str) -> Json:
            host = {"host": "127.0.0.1"} if self.has_host_network and self.seed % 2 else {}
            return {"httpGet": {"path": path, "port": self.pick(port, "web"), **host,
                                "httpHeaders": [{"name": "X-Word", "value": "fig"}]}}

        def probe(action: Json, failures: int = 1, period: int = 3) -> Json:
            return {**action, "periodSeconds": period, "timeoutSeconds": LONG_SECONDS,
                    "failureThreshold": failures, **self.some({"initialDelaySeconds": 1})}

        name, port = container["name"], next(self.ports)
        container["env"].append({"name": "PORT", "value": str(port)})
        container["ports"] = [{"name": "web", "containerPort": port}]
        if self.chance(0.3):
            ready = f"/out/{name}.ready"
            container["readinessProbe"] = self.pick(
                probe(get(ready)), probe(get(ready)) | {"successThreshold": 2},
                probe(shell("test -e /out/$(NAME).ready"), period=10))
        if self.chance(0.25):
            container["livenessProbe"] = probe(get(f"/out/{name}.live")) | self.some(
                {"terminationGracePeriodSeconds": LONG_SECONDS})
        # What follows a sidecar's start, and a liveness probe, would race with the program.
        if name.startswith("side") or "livenessProbe" in container or self.chance(0.15):
            container["startupProbe"] = probe(
                self.pick(get(f"/out/{name}.up"), {"tcpSocket": {"port": port}}), LONG_SECONDS, 1)
        fresh, note = f"/out/{name}.fresh", f"echo {name} %s >>/out/log"
        started = f"until rm {fresh}; do sleep 0.2; done 2>&-; {note % 'postStart'}"
        once = f"; test -e /out/{name}.hooked || {{ umask 0; : >/out/{name}.hooked; exit 1; }}"
        container["lifecycle"] = self.some({
            "postStart": self.pick(shell(started), shell(started), {"sleep": {"seconds": 1}},
                                   shell(started + once)),
            "preStop": self.pick(shell(note % "preStop"), shell(note % "preStop" + "; exit 1"),
                                 get("/cgi-bin/hook?asked"), {"sleep": {"seconds": 1}})})
        # The kubelet asks the runtime for a hook's address, and gets none on the host's network.
        if self.has_host_network and "httpGet" in container["lifecycle"].get("preStop", {}):
            container["lifecycle"]["preStop"]["httpGet"]["host"] = "127.0.0.1"

    def pod(self, prefix: str, node: str, out: str, registry: str) -> Json:
        text = json.dumps(self.spec).replace("@", prefix + "-").replace("NODE", node)
        spec = json.loads(text.replace("REGISTRY", registry).replace("/OUT", out))
        return {"spec": {**spec, "nodeName": node}, "metadata": {
            "name": f"{prefix}-{node}", "labels": {"app": "a", "b": 'c'},
            "annotations": {"note": 'a "b"\nc'}, "finalizers": [FINALIZER]}}
