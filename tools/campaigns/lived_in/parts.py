"""The image and the manifests. Pods mount Python, PostgreSQL and the wheels from this machine."""

import base64
import hashlib
import json
import os
import shutil
import string
import unittest
from pathlib import Path

from images import Image, require_containerd
from network import require_isolated_root

from campaigns.lived_in.client import HOLDERS, PASSWORD, USER
from campaigns.lived_in.ledger import ACCOUNTS, OPENING_BALANCE

HERE = Path(__file__).resolve().parent
CHART = HERE / "chart"
ALBUM_CHART = HERE / "album-chart"
IMAGE = "lived-in.test/programs:1"
HELM = os.environ.get("MARTLET_TEST_HELM", "helm")
POSTGRES = max(Path("/usr/lib/postgresql").glob("*/bin"), default=None)
WHEELS = max(Path(os.environ.get("MARTLET_TEST_POD_WHEELS", "/nonexistent"))
             .glob("lib/python3*/site-packages"), default=None)


def require_parts() -> None:
    """Raises SkipTest, with the reason, where the cluster cannot run."""
    require_isolated_root()
    require_containerd()
    for name, found in {"PostgreSQL": POSTGRES, "Patroni": WHEELS, "Helm": shutil.which(HELM),
                        "restic": shutil.which("restic")}.items():
        if not found:
            raise unittest.SkipTest(f"{name} is not installed; run `source tools/clients`")


def save_image(path: Path) -> None:
    files = {f"app/campaigns/lived_in/programs/{file.name}": file.read_text()
             for file in HERE.glob("programs/*.py")}
    files["etc/passwd"] = "root:x:0:0::/:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\n"
    variables = [f"PATH=/bin:{POSTGRES}:/usr/bin", "PYTHONPATH=/wheels:/app"]
    Image(files, Env=variables).save(path, IMAGE)


def values() -> dict[str, str]:
    """What the chart and the manifests leave open. Mounts and volumes are items of a YAML list."""
    folders = {name: f"/{name}" for name in ("usr", "lib", "lib64") if os.path.exists(f"/{name}")}
    folders["wheels"] = str(WHEELS)
    digest = base64.b64encode(hashlib.sha1(PASSWORD.encode()).digest()).decode()
    return {
        "image": IMAGE, "login": f"{USER}:{{SHA}}{digest}",
        "volumes": ", ".join(json.dumps({"name": name, "hostPath": {"path": path}})
                             for name, path in folders.items()),
        "mounts": ", ".join(json.dumps({"name": name, "mountPath": f"/{name}", "readOnly": True})
                            for name in folders)}


def manifest(file: str, **more: str) -> str:
    return string.Template((HERE / f"manifests/{file}.yaml").read_text()).substitute(
        values(), password=PASSWORD, accounts=ACCOUNTS, balance=OPENING_BALANCE, **more)


def platform() -> str:
    programs = dict.fromkeys(HOLDERS, "-m, campaigns.lived_in.programs.holder")
    programs["keeper"] = "-m, kopf, run, --standalone, -A, -m, campaigns.lived_in.programs.keeper"
    return "---\n".join(manifest("platform", name=name, arguments=arguments)
                        for name, arguments in programs.items())
