"""The pod of each seed of tools/node-compare. Its containers write what they see to /out."""

import random
from typing import Any

Json = dict[str, Any]
IMAGE = "martlet.local/busybox:1"
FINALIZER = "example.com/compare"

# A container's facts, one `KEY=VALUE` a line. Its mounts are below /v.
FACTS = r"""
facts() {
  echo "user=$(id -u):$(id -g)"; echo "groups=$(id -G | tr ' ' '\n' | sort -n | xargs)"
  echo "hostname=$(hostname)"; echo "directory=$PWD"; echo "arguments=$*"
  echo "first=$(test $$ = 1 && echo yes || echo no)"; echo "tty=$(test -t 1 && echo yes || echo no)"
  env | sed 's/^/variable /'
  grep -E '^(Cap(Eff|Bnd)|NoNewPrivs|Seccomp):' /proc/self/status | sed 's/:[[:space:]]*/=/'
  echo "resolver=$(xargs </etc/resolv.conf)"; echo "aliases=$(grep alias /etc/hosts | xargs)"
  echo "sysctl=$(cat /proc/sys/net/ipv4/tcp_fin_timeout)"
  awk '$2 == "/" || $2 ~ /^\/v\// { print "mount " $2 "=" substr($4, 1, 2) }' /proc/mounts
  find -L /v -path '*/..*' -prune -o -print 2>/dev/null | while read -r path; do
    test "$path" = /v || echo "file $path=$(stat -Lc '%a %u %g' "$path") $(cksum <"$path")"
  done 2>/dev/null
  for name in memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us cpu/cpu.shares memory.max cpu.max
  do echo "limit $name=$(cat /sys/fs/cgroup/$name 2>/dev/null)"; done
}
"""
SCRIPT = FACTS + r"""
umask 0; note() { echo "$NAME $1" >>/out/log; }
runs=$(grep -c "^$NAME start" /out/log)
trap 'note signal; test "$ROLE" != stubborn && sleep 2 && note exit && exit 0' TERM
note start; facts "$@" >"/out/$NAME.new"; mv "/out/$NAME.new" "/out/$NAME.facts"
touch "/out/$NAME.up"
case $ROLE:$runs in
  succeeds:*) sleep 1; note exit; exit 0 ;;
  fails:* | flaky:0) sleep 1; echo "it failed" | tee "$MESSAGE"; note exit; exit 3 ;;
  flaky:*) test -z "$IS_INIT" || { note exit; exit 0; } ;;
esac
while :; do sleep 0.2; done
"""


def shell(script: str) -> Json:
    return {"exec": {"command": ["sh", "-c", script]}}


def field(path: str) -> Json:
    return {"fieldRef": {"fieldPath": path}}


class Scenario:
    """`spec` lacks only the node and the volume `out`."""

    def __init__(self, seed: int) -> None:
        self.seed = seed
        self.random = random.Random(seed)
        self.policy = self.random.choice(["Always", "Always", "OnFailure", "Never"])
        self.volumes = self.some(self.volume_choices())
        sidecars = [self.container(f"side{n}", "serves", is_sidecar=True)
                    for n in range(self.random.choice([0, 0, 1, 2]))]
        inits = [self.container(f"init{n}", self.init_role(), is_init=True)
                 for n in range(self.random.choice([0, 1, 1, 2]))]
        first = inits + sidecars
        self.random.shuffle(first)
        mains = [self.container(f"main{n}", self.main_role())
                 for n in range(self.random.choice([1, 1, 2]))]
        self.spec: Json = {
            "restartPolicy": self.policy, "initContainers": first, "containers": mains,
            "terminationGracePeriodSeconds": 15, "automountServiceAccountToken": False,
            "dnsPolicy": "None", "dnsConfig": self.resolver(), "enableServiceLinks": False,
            "volumes": [{"name": name, **source} for name, source in self.volumes.items()],
            "securityContext": self.pod_security(),
            **self.some({"hostname": "larder", "shareProcessNamespace": True,
                         "hostAliases": [{"ip": "192.0.2.9", "hostnames": ["alias", "alias2"]}]})}
        if self.chance(0.15):
            self.spec["volumes"].append({"name": "unused", "secret": {"secretName": "absent"}})
        self.prunes = self.random.choice(["nothing", "ended", "ended", "all"])

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def some(self, choices: Json) -> Json:
        return {key: value for key, value in choices.items() if self.chance(0.35)}

    def init_role(self) -> str:
        return self.random.choice(["succeeds"] * 5 + ["flaky"])

    def main_role(self) -> str:
        """No container ends again and again, because a back-off has no settled state."""
        ending = {"Always": [], "OnFailure": ["succeeds"], "Never": ["succeeds", "fails"]}
        return self.random.choice(["serves"] * 3 + ["stubborn", "flaky"] + ending[self.policy])

    def resolver(self) -> Json:
        return {"nameservers": ["192.0.2.53"], **self.some({
            "searches": ["a.test", "b.test"], "options": [{"name": "ndots", "value": "2"}]})}

    def pod_security(self) -> Json:
        return self.some({
            "runAsUser": 4100, "fsGroup": 4200, "supplementalGroups": [4300],
            "fsGroupChangePolicy": "OnRootMismatch", "seccompProfile": {"type": "RuntimeDefault"},
            "sysctls": [{"name": "net.ipv4.tcp_fin_timeout", "value": "41"}]})

    def volume_choices(self) -> Json:
        def mode() -> Json:
            return self.some({"defaultMode": self.random.choice([0o400, 0o440, 0o755])})

        items = [{"key": "a", "path": "deep/a", "mode": 0o604}]
        labels = [{"path": "labels", **field("metadata.labels")}]
        return {
            "disk": {"emptyDir": {}}, "memory": {"emptyDir": {"medium": "Memory"}},
            "map": {"configMap": {"name": "settings", **mode(), **self.some({"items": items})}},
            "secret": {"secret": {"secretName": "words", **mode()}},
            "optional": {"configMap": {"name": "absent", "optional": True}},
            "downward": {"downwardAPI": {"items": labels, **mode()}},
            "projected": {"projected": {**mode(), "sources": [
                {"secret": {"name": "words"}}, {"downwardAPI": {"items": labels}},
                {"configMap": {"name": "settings", "items": items}}]}}}

    def variables(self) -> list[Json]:
        def resource(name: str, divisor: str) -> Json:
            return {"valueFrom": {"resourceFieldRef": {"resource": name, "divisor": divisor}}}

        choices = self.some({
            "PLAIN": {"value": "two words"}, "NESTED": {"value": "$(NAME)-$$(NAME)-$(UNSET)"},
            "KEY": {"valueFrom": {"configMapKeyRef": {"name": "settings", "key": "a"}}},
            "WORD": {"valueFrom": {"secretKeyRef": {"name": "words", "key": "w"}}},
            "MAYBE": {"valueFrom": {"secretKeyRef": {"name": "no", "key": "w", "optional": True}}},
            "POD": {"valueFrom": field("metadata.name")},
            "LABEL": {"valueFrom": field("metadata.labels['app']")},
            "CPU": resource("requests.cpu", "1m"), "MEMORY": resource("requests.memory", "1Mi")})
        return [{"name": name, **source} for name, source in choices.items()]

    def mounts(self) -> list[Json]:
        found = [{"name": "out", "mountPath": "/out"}]
        for name in self.volumes:
            parts = {"disk": {"subPathExpr": "$(NAME)/part"}, "secret": {"subPath": "w"}}
            more = self.some({"readOnly": True, **parts.get(name, {})})
            if self.chance(0.7):
                found.append({"name": name, "mountPath": "/v/" + name, **more})
        return found

    def container(self, name: str, role: str, is_init: bool = False,
                  is_sidecar: bool = False) -> Json:
        message = self.random.choice(["/dev/termination-log", "/dev/null"])
        own = {"NAME": name, "ROLE": role, "MESSAGE": message, "IS_INIT": "yes" if is_init else ""}
        sizes = [{"requests": {"cpu": "10m", "memory": "16Mi"}},
                 {"limits": {"cpu": "500m", "memory": "64Mi"}, "requests": {"cpu": "5m"}}]
        security = self.some({
            "runAsUser": 4101, "readOnlyRootFilesystem": True, "allowPrivilegeEscalation": False,
            "capabilities": self.random.choice([{"drop": ["ALL"]}, {"add": ["NET_ADMIN"]}])})
        if "runAsUser" in security and self.chance(0.5):
            security["runAsGroup"] = 4102
        container: Json = {
            "name": name, "image": IMAGE, "imagePullPolicy": "IfNotPresent",
            # The agent would expand $(...) and $$ in the command.
            "command": ["sh", "-c", SCRIPT.replace("$", "$$"), "sh"],
            "env": [{"name": key, "value": value} for key, value in own.items()] + self.variables(),
            "volumeMounts": self.mounts(), "securityContext": security,
            **self.some({
                "args": ["$(NAME)", "$$(NAME)", ""], "workingDir": "/tmp", "tty": True,
                "resources": self.random.choice(sizes),
                "terminationMessagePolicy": "FallbackToLogsOnError",
                "envFrom": [{"configMapRef": {"name": "settings"}, "prefix": "M_"},
                            {"secretRef": {"name": "words"}}]})}
        if is_sidecar:
            container["restartPolicy"] = "Always"
        if not is_init and role in ("serves", "stubborn"):
            self.add_checks(container, is_sidecar)
        return container

    def add_checks(self, container: Json, is_sidecar: bool) -> None:
        name = container["name"]
        is_up = {**shell(f"test -e /out/{name}.up"), "periodSeconds": 1, "timeoutSeconds": 10,
                 "failureThreshold": 60}
        container.update(self.some({"readinessProbe": is_up, "livenessProbe": is_up}))
        # Without one, the next container's start would race with the sidecar's script.
        if is_sidecar or self.chance(0.3):
            container["startupProbe"] = is_up
        wait = f"until test -e /out/{name}.up; do sleep 0.1; done"
        container["lifecycle"] = self.some({
            "postStart": shell(f"{wait}; echo {name} postStart >>/out/log"),
            "preStop": self.random.choice([
                shell(f"echo {name} preStop >>/out/log; sleep 1"),
                shell(f"echo {name} preStop >>/out/log; exit 1"), {"sleep": {"seconds": 1}}])})


def objects(scenario: Scenario, namespace: str, node: str, out: str) -> list[Json]:
    """The pod on one node, and what it refers to."""
    def one(kind: str, name: str, metadata: Json | None = None, **members: Any) -> Json:
        return {"apiVersion": "v1", "kind": kind, **members,
                "metadata": {"name": name, "namespace": namespace, **(metadata or {})}}

    volumes = [{"name": "out", "hostPath": {"path": out}}, *scenario.spec["volumes"]]
    return [
        one("ConfigMap", "settings", data={"a": "1", "b.c": "2"}, binaryData={"raw": "AAE="}),
        one("Secret", "words", stringData={"w": "plum"}),
        one("Pod", "p", {"labels": {"app": "a"}, "finalizers": [FINALIZER]},
            spec={**scenario.spec, "nodeName": node, "volumes": volumes})]
