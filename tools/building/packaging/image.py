"""Writes the OCI image, as an archive that `docker load` and `podman load` read.

usage: python3 tools/building/packaging/image.py ROOT ARCHIVE VERSION ARCHITECTURE GZIP-LEVEL
           SYSTEM [EMULATOR]

ROOT holds Martlet's own files. This adds the programs that a node runs, with their libraries and
licences, from the Debian packages in the root file system SYSTEM. So it needs no base image and no
network. EMULATOR runs the programs of another architecture.
"""

import gzip
import hashlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
from collections.abc import Iterable
from pathlib import Path

# busybox provides the rest. Its versions of these lack options that Martlet uses.
PROGRAMS = ("containerd containerd-shim-runc-v2 ctr runc nft xtables-nft-multi ip bridge conntrack "
            "kmod tar gzip dash env mount unshare setsid sync timeout restic").split()
PLUGINS = ["bridge", "host-local", "loopback", "portmap"]
LINKS = {"sh": "dash", "modprobe": "kmod"} | {
    family + action: "xtables-nft-multi"
    for family in ("iptables", "ip6tables") for action in ("", "-save", "-restore")}
TEXTS = {
    "etc/passwd": "root:x:0:0::/root:/bin/sh\n",
    "etc/group": "root:x:0:\n",
    "etc/nsswitch.conf": "hosts: files dns\n",
    "etc/os-release": 'ID=martlet\nID_LIKE=debian\nPRETTY_NAME="Martlet container"\n',
}
MEDIA = "application/vnd.oci.image."


def output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True)


def program(system: Path, name: str) -> Path:
    found = shutil.which(name, path=f"{system / 'usr/sbin'}:{system / 'usr/bin'}")
    if not found:
        sys.exit(f"the image needs Debian's {name}")
    return Path(found)


def libraries(system: Path, files: list[Path]) -> set[Path]:
    """The loader and the libraries that these files need. ldd knows only its own architecture."""
    folder = next(system.glob("usr/lib/*/xtables")).parent
    found: set[Path] = set()
    while files:
        headers = output("env", "LC_ALL=C", "readelf", "-Wdl", *files)
        names = re.findall(r"Shared library: \[(?!ld-linux)(\S+)\]", headers)
        needed = {folder / name for name in names}
        needed |= {system / name for name in re.findall(r"interpreter: /(\S+)\]", headers)}
        files = list(needed - found)
        found |= needed
    return found


def copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def add_notices(root: Path, system: Path, files: Iterable[Path]) -> None:
    """Each package's licence, and its record where scanners look in images without dpkg."""
    # dpkg knows a file under /usr or without that prefix.
    names = {re.sub("^/usr", prefix, f"/{file.resolve().relative_to(system)}")
             for file in files for prefix in ("", "/usr")}
    query = ["dpkg-query", f"--admindir={system / 'var/lib/dpkg'}"]
    owners = subprocess.run([*query, "-S", *names], capture_output=True, text=True).stdout
    if not owners:
        sys.exit(f"dpkg knows none of the image's files in {system}")
    records = root / "var/lib/dpkg/status.d"
    records.mkdir(parents=True)
    for package in set(re.findall(r"(?m)^(\S+): /", owners)):
        name = package.partition(":")[0]
        (records / name).write_text(output(*query, "-s", package))
        notice = system / "usr/share/doc" / name / "copyright"
        if notice.exists():
            copy(notice, root / notice.relative_to(system))
    shutil.copytree(system / "usr/share/common-licenses", root / "usr/share/common-licenses")


def lay_out(root: Path, system: Path, emulator: Iterable[str]) -> None:
    for name in "dev etc/ssl/certs proc root run sys tmp var/lib/martlet var/log".split():
        (root / name).mkdir(parents=True, exist_ok=True)
    (root / "tmp").chmod(0o1777)
    (root / "var/run").symlink_to("../run")
    for name in "bin", "sbin", "lib", "lib64":
        (root / "usr" / name).mkdir(exist_ok=True)
        (root / name).symlink_to(f"usr/{name}")
    programs = [program(system, name) for name in PROGRAMS]
    loaded = [system / "usr/lib/cni" / name for name in PLUGINS]
    loaded += system.glob("usr/lib/*/xtables/*.so")
    others = [*loaded, *libraries(system, programs + loaded), system / "etc/protocols"]
    # glibc loads this one when a thread exits.
    others += system.glob("usr/lib/*/libgcc_s.so.1")
    for file in programs:
        copy(file, root / "usr/bin" / file.name)
    for file in others:
        copy(file, root / file.relative_to(system))
    listed = output(*emulator, root / "usr/bin/busybox", "--list")
    applets = dict.fromkeys(listed.split(), "busybox")
    for name, target in (applets | LINKS).items():
        if not (root / "usr/bin" / name).exists():
            (root / "usr/bin" / name).symlink_to(target)
    # Not the machine's bundle, which may hold private CAs.
    authorities = sorted(system.glob("usr/share/ca-certificates/mozilla/*.crt"))
    bundle = "\n".join(file.read_text() for file in authorities)
    for name, text in (TEXTS | {"etc/ssl/certs/ca-certificates.crt": bundle}).items():
        (root / name).write_text(text)
    add_notices(root, system, programs + others + authorities[:1])


def write_archive(root: Path, path: Path, version: str, architecture: str, level: int) -> None:
    layer = subprocess.check_output(
        ["tar", "--sort=name", "--mtime=@0", "--owner=0", "--group=0", "--numeric-owner",
         "-cC", root, "."])
    unpacked = f"sha256:{hashlib.sha256(layer).hexdigest()}"
    with tarfile.open(path, "w") as archive:
        def add(name: str, content: bytes) -> None:
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))

        def blob(kind: str, content: bytes) -> dict[str, object]:
            digest = hashlib.sha256(content).hexdigest()
            add(f"blobs/sha256/{digest}", content)
            return {"mediaType": MEDIA + kind, "digest": f"sha256:{digest}", "size": len(content)}

        def place(descriptor: dict[str, object]) -> str:
            return "blobs/" + str(descriptor["digest"]).replace(":", "/")

        def encoded(value: object) -> bytes:
            return json.dumps(value).encode()

        packed = blob("layer.v1.tar+gzip", gzip.compress(layer, level, mtime=0))
        config = blob("config.v1+json", encoded({
            "architecture": architecture, "os": "linux",
            "rootfs": {"type": "layers", "diff_ids": [unpacked]},
            "config": {
                "Entrypoint": ["/usr/bin/martlet-container"],
                "Env": ["PATH=/usr/sbin:/usr/bin", "KUBECONFIG=/var/lib/martlet/kubeconfig",
                        "MARTLET_IN_IMAGE=1"],
                "ExposedPorts": {f"{port}/tcp": {} for port in (80, 443, 6443)},
                "Volumes": {"/var/lib/martlet": {}},
                "Labels": {"org.opencontainers.image.title": "Martlet",
                           "org.opencontainers.image.version": version}}}))
        manifest = blob("manifest.v1+json", encoded({
            "schemaVersion": 2, "mediaType": MEDIA + "manifest.v1+json", "config": config,
            "layers": [packed]}))
        name = f"localhost/martlet:{version}"
        manifest["annotations"] = {"io.containerd.image.name": name,
                                   "org.opencontainers.image.ref.name": name}
        add("oci-layout", encoded({"imageLayoutVersion": "1.0.0"}))
        add("index.json", encoded({"schemaVersion": 2, "manifests": [manifest]}))
        # Docker's classic image store reads only this.
        add("manifest.json", encoded([
            {"Config": place(config), "RepoTags": [name], "Layers": [place(packed)]}]))


def main(root: str, archive: str, version: str, architecture: str, level: str, system: str,
         *emulator: str) -> None:
    os.umask(0o022)
    lay_out(Path(root), Path(system).resolve(), emulator)
    write_archive(Path(root), Path(archive), version, architecture, int(level))


if __name__ == "__main__":
    main(*sys.argv[1:])
