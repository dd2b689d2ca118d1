"""`martlet store check-swap`, and the flags that real installations of etcd run with."""

import os
import pathlib
import socket
import subprocess
import unittest

from certificates import Maker
from cluster import MARTLET, free_ports, run, wait_for
from etcd import Etcd
from members import Members, get
from test_swap_etcd import contents, stop_all



class CheckSwap(unittest.TestCase):
    def check(self, etcd, *flags, before=(), **variables):
        """The obstacles."""
        os.mkdir(etcd.path("tmp"))
        done = run([*before, MARTLET, "store", "check-swap", "--", *flags], check=False,
                   env={**os.environ, "TMPDIR": etcd.path("tmp"), **variables})
        os.rmdir(etcd.path("tmp"))
        found = [line for line in done.out.splitlines() if line.startswith("obstacle: ")]
        self.assertEqual(done.code, 1 if found else 0, done.out + done.err)
        self.assertEqual(os.listdir(etcd.path("m0")), ["member"])
        return found

    def assert_names(self, found, *expected):
        self.assertEqual(len(found), len(expected), found)
        for words in expected:
            self.assertIn(words, "\n".join(found))

    def started(self):
        etcd = Etcd(members=1)
        self.addCleanup(etcd.close)
        etcd.start()
        return etcd, etcd.processes[0].args[1:]

    def test_all_obstacles_are_named_at_once(self):
        etcd, flags = self.started()
        self.assertEqual(self.check(etcd, *flags), [])
        self.assert_names(self.check(etcd, *flags, "--quota-backend-bytes=1"), "would be refused")
        self.assert_names(self.check(etcd, "--data-dir", etcd.path("none")), "holds no data")
        config = pathlib.Path(etcd.path("etcd.yaml"))
        config.write_text(f"name: m0\ndata-dir: {etcd.path('m0')}\nenable-v2: true\n"
                          "max-txn-ops: {a: b}\nlisten-client-urls: http://0.0.0.0:1\n")
        self.assert_names(self.check(etcd, f"--config-file={config}", "--allow-plaintext"),
                          "enable-v2 is not supported", "must be a single value")

        etcd.etcdctl("put", "k" * 5000, "value")
        etcd.etcdctl("member", "add", "late", "--peer-urls", f"http://127.0.0.1:{free_ports(1)}")
        maker = Maker(etcd.path("pki"))
        certificate, _ = maker.expired("old", maker.authority("ca"))
        found = self.check(
            etcd, *flags, "--odd", "1", "--auto-tls", "--max-request-bytes=0", "--name=other",
            "--listen-client-urls=http://0.0.0.0:1,https://127.0.0.1:2", "--cert-file", certificate,
            "--key-file", etcd.path("absent"), ETCD_ENABLE_V2="true")
        self.assert_names(
            found, "--odd is no flag", "--auto-tls is not", "--max-request-bytes: 0", "expired at",
            "belongs to the member m0", "--allow-plaintext", "--key-file: cannot read",
            "ETCD_ENABLE_V2 is not", "has never run", f"obstacle: {etcd.path('m0/member')}")

    @unittest.skipUnless(os.geteuid() == 0, "mounts a file system")
    def test_a_small_and_read_only_disk_is_named(self):
        etcd, flags = self.started()
        small = etcd.path("small")
        os.mkdir(small)
        script = (f"mount -t tmpfs -o size=1m tmpfs {small} && ln -s ../m0/member {small}"
                  f' && mount -o remount,ro {small} && exec "$@"')
        found = self.check(etcd, *flags, "--data-dir", small,
                           before=["unshare", "--mount", "sh", "-c", script, "sh"])
        self.assert_names(found, "Read-only file system", "free, and needs")

    def test_a_cluster_of_kubeadm_is_checked_and_swapped(self):
        etcd = Etcd(members=2, tls=True)
        self.addCleanup(etcd.close)
        pki, metrics = etcd.path("pki"), free_ports(2)
        peers = [f"https://127.0.0.1:{etcd.port + 2 * index + 1}" for index in range(2)]

        def flags(index):
            client = etcd.endpoints[index]
            cluster = ",".join(f"m{other}={peers[other]}" for other in range(index + 1))
            return f"""--advertise-client-urls={client} --cert-file={pki}/server.crt
                --client-cert-auth=true --data-dir={etcd.scratch}/m{index}
                --experimental-initial-corrupt-check=true
                --experimental-watch-progress-notify-interval=5s
                --initial-advertise-peer-urls={peers[index]} --initial-cluster={cluster}
                {'--initial-cluster-state=existing' * index} --key-file={pki}/server.key
                --listen-client-urls={client},{client.replace('.1:', '.2:')}
                --listen-metrics-urls=http://127.0.0.1:{metrics + index}
                --listen-peer-urls={peers[index]} --name=m{index} --peer-cert-file={pki}/server.crt
                --peer-client-cert-auth=true --peer-key-file={pki}/server.key
                --peer-trusted-ca-file={pki}/ca.crt --snapshot-count=10000
                --trusted-ca-file={pki}/ca.crt""".split()

        def start(index, *program):
            etcd.processes[index] = subprocess.Popen(
                [*program, *flags(index)], stderr=subprocess.DEVNULL, start_new_session=True)

        start(0, etcd.program)
        wait_for("etcd", lambda: etcd.etcdctl("put", "a", "1", endpoints=etcd.endpoints[0]))
        etcd.etcdctl("member", "add", "m1", "--peer-urls", peers[1], endpoints=etcd.endpoints[0])
        start(1, etcd.program)
        etcd.wait()
        before = contents(etcd)
        # As kubeadm writes them for etcd 3.6.
        newer = ["--feature-gates=InitialCorruptCheck=true", "--watch-progress-notify-interval=5s"]
        self.assertEqual(self.check(etcd, *flags(0)) + self.check(etcd, *flags(1), *newer), [])
        etcd.kill(1)
        other, _ = Maker(etcd.path("other")).authority("other")
        self.assert_names(self.check(etcd, *flags(0), f"--peer-trusted-ca-file={other}"),
                          "peers would refuse it", "member m1 cannot be reached")
        stop_all(etcd)
        for index in range(2):
            start(index, MARTLET, "server")
        etcd.wait()
        self.assertEqual(contents(etcd), before)
        for page in ("/livez", "/readyz", "/health?exclude=NOSPACE&serializable=true"):
            wait_for(page, lambda at=page: get(metrics, at)[0] == 200)

    def test_more_listeners(self):
        members = Members()
        self.addCleanup(members.close)
        members.start(1, [
            *members.place(1), f"--listen-peer-urls={members.peer(1)},{members.peer(2)}",
            f"--listen-client-http-urls=http://0.0.0.0:{members.port(2)}", "--allow-plaintext"])
        wait_for("service", lambda: "ready to serve" in members.log(1))
        self.assertEqual(get(members.port(2), "/health")[0], 200)
        for number in (1, 2):
            socket.create_connection(("127.0.0.1", members.port(number) + 1)).close()
