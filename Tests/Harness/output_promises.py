"""What scripts read, as lines of text: JSON fields, the columns of tables, and the names of files.

Run under tools/isolated, this file prints them.
"""

import contextlib
import json
import os
import pathlib
import re

from cluster import DUMP, MARTLET, Cluster, run, wait_for

KINDS = {"field", "column", "row", "file"}
LISTS = ["list", "store status", "backup list", "volume list"]
TABLES = ["keys", "keys /p", "history /p/a", "objects configmaps", "log --key /p/a", "leases",
          "members", "pages"]
OTHER_DUMPS = ["stat", "get /p/a", "hash", "export /p"]
# The names below these fields are the user's or Kubernetes'.
OPAQUE = {"object", "before", "after"}
FILES = ["kubeconfig", "*.pid", "*/*.log", "pki/*.crt", "pki/*.key", "backups/*.backup",
         "snapshots/*.snapshot", "snapshots/*.entries", "node-1/storage/pvc-*/rows"]
VARIABLE_PARTS = {r"\d{8}T\d{6}Z": "TIME", r"\w{8}(-\w{4}){3}-\w{12}": "UID",
                  r"\b[0-9a-f]{16}\b": "INDEX", r"\b[0-9a-f]{8}\b": "ID", r"\d+": "N"}
OBJECTS = [
    {"kind": "ConfigMap", "data": {"a": "b"}},
    {"kind": "PersistentVolumeClaim", "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}},
    {"kind": "Pod", "spec": {
        "restartPolicy": "Never",
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
        "containers": [{"name": "main", "image": "busybox",
                        "command": ["sh", "-c", "echo 1 >/data/rows"],
                        "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]}}]


def fields(value, path=""):
    """The path and the type of each value."""
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from [f"{path}.{name}"] if name in OPAQUE else fields(inner, f"{path}.{name}")
    elif isinstance(value, list):
        yield f"{path} list"
        for inner in value:
            yield from fields(inner, f"{path}[]")
    else:
        yield f"{path} {'null' if value is None else type(value).__name__}"


def pattern(name):
    for part, word in VARIABLE_PARTS.items():
        name = re.sub(part, word, name)
    return name


class Sample(contextlib.closing):
    """A cluster in which every command has something to show."""

    def __init__(self):
        self.cluster = Cluster(replicas=1, flags=["--backup-every=1h", "--archive"])
        self.directory = pathlib.Path(self.cluster.directory)
        super().__init__(self.cluster)

    def fill(self):
        cluster = self.cluster
        cluster.up()
        for value in "one", "two":
            cluster.etcdctl("put", "/p/a", value)
        items = [{"apiVersion": "v1", "metadata": {"name": "data"}, **one} for one in OBJECTS]
        wait_for("the objects", lambda: cluster.kubectl("apply", "-f", "-", input=json.dumps(
            {"apiVersion": "v1", "kind": "List", "items": items})))
        cluster.kubectl("label", "configmap/data", "a=b")
        wait_for("the pod",
                 lambda: cluster.get_json("pod", "data")["status"]["phase"] == "Succeeded")
        self.martlet(f"backup save {cluster.scratch}/saved.backup --with-volumes")
        for files in FILES:
            wait_for(files, lambda files=files: list(self.directory.glob(files)))
        wait_for("health", lambda: self.martlet("status"))

    def martlet(self, command):
        place = [] if command.startswith(("list", "changes")) else ["--data-dir", self.directory]
        return run([MARTLET, *command.split(), *place], env={
            **os.environ, "KUBECONFIG": str(self.directory / "kubeconfig")}).out

    def dump(self, action):
        return run([DUMP, self.directory, *action.split()]).out

    def promises(self):
        tables = {**{one: self.martlet(one) for one in LISTS},
                  **{f"dump {one}": self.dump(one) for one in TABLES}}
        documents = {
            **{one: self.martlet(f"{one} -o json") for one in [*LISTS, "status", "changes"]},
            **{f"dump {one}": self.dump(f"{one} --json") for one in TABLES + OTHER_DUMPS}}
        return {
            *(f"column {command}: {number} {name}" for command, text in tables.items()
              for number, name in enumerate(re.split(" {2,}", text.splitlines()[0].strip()), 1)),
            *(f"field {command}: {field}" for command, text in documents.items()
              for line in text.splitlines() for field in fields(json.loads(line))),
            # Only a quick build has the row `build`.
            *(f"row status: {name} ok" for name in
              re.findall(r"(?m)^(\S.*?) +ok  ", self.martlet("status")) if name != "build"),
            *(f"file {pattern(str(path.relative_to(self.directory)))}"
              for files in FILES for path in self.directory.glob(files))}


if __name__ == "__main__":
    with (sample := Sample()):
        sample.fill()
        print(*sorted(sample.promises()), sep="\n")
