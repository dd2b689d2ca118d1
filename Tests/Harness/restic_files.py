"""Reads and damages the files of a restic repository in a folder, without Martlet's help."""

import base64
import hashlib
import json
import os
import subprocess
import tempfile

from cluster import run


def openssl(words, data):
    return subprocess.run(["openssl", *words.split()], input=data, capture_output=True,
                          check=True).stdout


class ResticFiles:
    def __init__(self, program, path, password_file):
        self.path, self.password = path, password_file.read_bytes()
        self.command = [program, "--quiet", "--no-cache", f"-r{path}", f"-p{password_file}"]

    def run(self, *words):
        return run([*self.command, *words]).out

    def weaken_key(self):
        """Spares each run of restic the half second that it spends on the password."""
        salt, nonce = os.urandom(64), os.urandom(16)
        key = hashlib.scrypt(self.password, salt=salt, n=2, r=1, p=1, dklen=64)
        body = openssl(f"enc -aes-256-ctr -K {key[:32].hex()} -iv {nonce.hex()}",
                       self.run("cat", "masterkey").encode())
        pad = openssl(f"enc -aes-128-ecb -nopad -K {key[32:48].hex()}", nonce)
        tag = openssl(f"mac -binary -macopt hexkey:{(key[48:] + pad).hex()} poly1305", body)
        content = json.dumps({
            "kdf": "scrypt", "N": 2, "r": 1, "p": 1, "salt": base64.b64encode(salt).decode(),
            "data": base64.b64encode(nonce + body + tag).decode()}).encode()
        [old] = self.path.glob("keys/*")
        old.rename(old.with_name(hashlib.sha256(content).hexdigest())).write_bytes(content)

    def fullest_pack(self, kind):
        packs = [pack for index in self.path.glob("index/*")
                 for pack in json.loads(self.run("cat", "--no-lock", "index", index.name))["packs"]]
        name = max(packs, key=lambda pack: sum(b["type"] == kind for b in pack["blobs"]))["id"]
        return self.path / "data" / name[:2] / name

    def snapshots(self):
        """By id, the path of each snapshot's one file."""
        return {one["id"]: one["paths"][0] for one in json.loads(self.run("snapshots", "--json"))}

    def restorable(self, snapshots):
        """The path, the id and the content's sum for each of these that restic reads whole."""
        found = set()
        for name, path in snapshots.items():
            with tempfile.TemporaryFile() as output, subprocess.Popen(
                    [*self.command, "dump", "--no-lock", name, path], stdout=output,
                    stderr=subprocess.PIPE) as dump:
                if any(b"retrying" in line and b"invalid data" not in line for line in dump.stderr):
                    dump.kill()
                if dump.wait() == 0:
                    output.seek(0)
                    found.add((path, name, hashlib.sha256(output.read()).hexdigest()))
        return found

    def sums(self):
        return {hashlib.sha256(path.read_bytes()).hexdigest()
                for path in self.path.rglob("*") if path.is_file()}


def flip(path, offset):
    content = bytearray(path.read_bytes())
    content[offset] ^= 1
    path.write_bytes(content)
