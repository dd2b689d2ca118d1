"""A file of trusted CAs that also holds a self-signed certificate which is not a CA's."""

import pathlib
import socket
import ssl
import subprocess
import tempfile
import unittest

from certificates import NAMES, Maker
from cluster import MARTLET, free_ports, run, wait_for


class PinnedCertificates(unittest.TestCase):
    def setUp(self):
        self.made = made = Maker(self.enterContext(tempfile.TemporaryDirectory()) + "/pki")
        self.pinned = made.authority(
            "pinned", "-config", "/dev/null", "-addext", "basicConstraints=critical,CA:FALSE",
            "-addext", NAMES + "127.0.0.1")
        self.authority = made.authority("authority")
        self.issued = made.issue("issued", self.authority)
        self.forged = made.issue("root", self.pinned)
        self.trusted = made.write("trusted", "".join(
            pathlib.Path(pair[0]).read_text() for pair in (self.pinned, self.authority)))
        self.port = free_ports(4)

    def url(self, offset):
        return f"https://127.0.0.1:{self.port + offset}"

    def start(self, *pairs):
        """One member for each pair. Member N serves clients at offset N, and peers at N + 2."""
        members = ",".join(f"m{index}={self.url(index + 2)}" for index in range(len(pairs)))
        for index, (certificate, key) in enumerate(pairs):
            flags = {
                "name": f"m{index}", "data-dir": self.made.path(f"m{index}"),
                "initial-cluster": members, "listen-client-urls": self.url(index),
                "advertise-client-urls": self.url(index), "listen-peer-urls": self.url(index + 2),
                "initial-advertise-peer-urls": self.url(index + 2)}
            for side in "", "peer-":
                flags |= {side + "cert-file": certificate, side + "key-file": key,
                          side + "trusted-ca-file": self.trusted}
            with open(self.made.path("log"), "a") as log:
                process = self.enterContext(subprocess.Popen(
                    [MARTLET, "server", *(f"--{name}={value}" for name, value in flags.items())],
                    stdout=log, stderr=log))
            self.addCleanup(process.kill)
        said = pathlib.Path(self.made.path("log"))
        wait_for("the members", lambda: said.read_text().count("is ready to serve") == len(pairs))

    def status(self, pair, offset):
        return run([MARTLET, "store", "status", "--endpoints", self.url(offset), "--cacert",
                    self.trusted, "--cert", pair[0], "--key", pair[1]], check=False)

    def test_it_admits_its_holder_and_nobody_whom_the_holder_certifies(self):
        self.start(self.pinned, self.issued)
        for pair, offset in (self.issued, 0), (self.pinned, 1):
            done = self.status(pair, offset)
            self.assertEqual(done.code, 0, done.err)
        context = ssl.create_default_context(cafile=self.authority[0])
        context.load_cert_chain(*self.forged)
        for offset in 1, 3:
            plain = socket.create_connection(("127.0.0.1", self.port + offset), timeout=20)
            with (self.assertRaisesRegex(ssl.SSLError, "ALERT_CERTIFICATE"),
                  context.wrap_socket(plain, server_hostname="localhost") as connection):
                connection.recv(1)
