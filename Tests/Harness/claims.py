"""Workloads that keep their data in a PersistentVolumeClaim."""

import json
import pathlib

from cluster import wait_for
from pods import IDLE, container, mount, resource

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
POSTGRES = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"), default=None)
DATABASE = ("[ -e /data/pg ] || initdb -NU shop --wal-segsize=1 /data/pg;"
            " exec postgres -D /data/pg -k '' -h 127.0.0.1 -c dynamic_shared_memory_type=mmap")


def template(script, **spec):
    return {"terminationGracePeriodSeconds": 5, **spec,
            "containers": [container(script, volumeMounts=[mount("data", "/data")])]}


def user(claim, script=IDLE, **spec):
    return template(script, volumes=[
        {"name": "data", "persistentVolumeClaim": {"claimName": claim}}], **spec)


def workload(kind, name, pod, **spec):
    return resource(kind, name, apiVersion="apps/v1", spec={
        "selector": {"matchLabels": {"app": name}}, **spec,
        "template": {"metadata": {"labels": {"app": name}}, "spec": pod}})


def create(cluster, namespace, *objects):
    wait_for("the account", lambda: cluster.kubectl("-n", namespace, "get", "sa", "default"))
    cluster.kubectl("-n", namespace, "create", "--validate=false", "-f", "-",
                    input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
