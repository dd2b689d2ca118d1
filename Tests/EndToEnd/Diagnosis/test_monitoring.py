"""Three servers under the manual's Prometheus, which has only a ServiceAccount's token, and a
server whose output is the journal."""

import json
import re
import shutil
import subprocess
import unittest

import yaml

from cluster import ROOT, run, wait_for
from hosts import Lan
from prometheus import query

MANUAL = (ROOT / "docs/reference/metrics.md").read_text()
RULES = ROOT / "examples/alerts.yaml"
ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
PROCESS = "--runtime=process"


def block(language):
    [text] = re.findall(rf"(?ms)^```{language}\n(.*?)^```", MANUAL)
    return text


def name_journal(machine, file):
    """Sets the variable by which systemd names the stream that leads to the journal."""
    file.touch()
    status = file.stat()
    machine.enter.append(f"JOURNAL_STREAM={status.st_dev}:{status.st_ino}")


class Monitoring(unittest.TestCase):
    def setUp(self):
        self.lan = Lan()
        self.addCleanup(self.lan.close)

    def start_prometheus(self, server):
        """It runs on a machine of its own, and finds its credentials where a pod would."""
        server.kubectl("create", "namespace", "monitoring")
        server.kubectl("-n", "monitoring", "create", "serviceaccount", "prometheus")
        server.run("sh", "-ec", block("sh"))
        token = server.kubectl("-n", "monitoring", "create", "token", "prometheus").out
        self.monitor = monitor = self.lan.add("monitor")
        monitor.run("mkdir", "-p", ACCOUNT)
        monitor.run("tee", ACCOUNT + "/token", input=token)
        monitor.run("cp", server.data / "pki/api-ca.crt", ACCOUNT + "/ca.crt")
        shutil.copy(RULES, monitor.home)
        settings = yaml.safe_load(block("yaml"))
        settings["global"] = {"scrape_interval": "2s", "evaluation_interval": "1s"}
        [job] = settings["scrape_configs"]
        [group] = job["static_configs"]
        kubelets = [target.replace(":6443", ":10250") for target in group["targets"]]
        settings["scrape_configs"].append(
            {**job, "job_name": "kubelet", "static_configs": [{"targets": kubelets}]})
        (monitor.home / "prometheus.yml").write_text(json.dumps(settings))
        process = self.enterContext(subprocess.Popen(
            [*monitor.enter, "prometheus", "--config.file=prometheus.yml",
             "--storage.tsdb.path=series", "--web.listen-address=:9090"],
            stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)

    def expect(self, expression, label=None, *values):
        """Waits until the expression has a result, or its series have just these label values."""
        def holds():
            found = query(self.monitor.address, 9090, expression)
            if label is None:
                return found
            self.assertEqual({one["metric"][label] for one in found}, set(values))
            return True

        wait_for(expression, holds, seconds=90, every=0.5)

    def test_a_service_account_is_enough_for_the_alerts(self):
        disk = self.lan.folder / "s3"
        disk.mkdir()
        run(["mount", "-t", "tmpfs", "-o", "size=512M", "tmpfs", str(disk)])
        self.addCleanup(run, ["umount", "--lazy", str(disk)])
        s1, s2, s3 = servers = [self.lan.add(name) for name in ("s1", "s2", "s3")]
        s1.start("server", "--cluster-init", PROCESS).ready()
        for server in s2, s3:
            server.join("server", s1, PROCESS).ready()
        self.start_prometheus(s1)

        instances = [server.address + ":6443" for server in servers]
        rules = yaml.safe_load(RULES.read_text())["groups"][0]["rules"]
        selectors = {selector for rule in rules for selector in re.findall(
            r"\b(?:martlet|etcd)_\w+(?:\{.*?\})?", rule["expr"])}
        self.assertIn('martlet_cluster_faults{check="nodes"}', selectors)
        for selector in [*sorted(selectors), "etcd_disk_wal_fsync_duration_seconds_count"]:
            self.expect(selector, "instance", *instances)
        self.expect("sum(martlet_store_in_quorum) == 3 and sum(martlet_store_voter_up) == 9")
        for rule in rules:
            self.expect(f"absent({rule['expr']})")
        self.expect("ALERTS", "alertname")
        for name in "client", "server":
            self.expect(f"count(kubelet_certificate_manager_{name}_ttl_seconds > 86400 * 30) == 3")
        self.expect("count(kubelet_certificate_manager_client_expiration_renew_errors == 0) == 3")

        stranger = s1.kubectl("create", "token", "default").out.strip()
        self.assertEqual(self.monitor.run(
            "curl", "-s", "--noproxy", "*", "--cacert", ACCOUNT + "/ca.crt", "-o", "page",
            "-w", "%{http_code}", "-H", "Authorization: Bearer " + stranger,
            s1.url + "/metrics").out, "403")

        # On this disk, a replica raises the alarm at 64 MiB, and steps aside at 32 MiB.
        ballast = disk / "ballast"
        run(["fallocate", f"--length={shutil.disk_usage(disk).free - 44 * 2**20}", str(ballast)])
        self.expect('ALERTS{alertstate="firing"}', "alertname", "MartletStoreAlarm")
        ballast.unlink()
        self.expect('ALERTS{alertstate="firing"}', "alertname")

        # These two alerts are pending at first. They fire after minutes, as test_alerts shows.
        s3.stop()
        self.expect('ALERTS{alertname="MartletMemberIsDown"}', "member", "s3")
        self.expect('absent(ALERTS{alertname="MartletHasNoQuorum"})')
        s2.stop()
        self.expect('ALERTS{alertname="MartletHasNoQuorum"}')
        self.expect("martlet_store_in_quorum == 0", "instance", instances[0])

    def test_each_line_of_the_logs_reaches_the_journal_once(self):
        host = self.lan.add("s1")
        name_journal(host, host.home / "output")
        log = host.data / "replica-1/server.log"

        def relayed(component):
            return re.findall(rf"(?m)^<\d>{component}: (.*)$", host.output)

        host.start("server", "--cluster-init", PROCESS).ready()
        with open(host.data / "node/agent.log", "a") as file:
            file.write("error: the last words of a process\n")
        wait_for("the line", lambda: "<3>agent: error: the last words" in host.output)
        host.stop()
        earlier = log.read_text().splitlines()
        self.assertIn("s1 stops", "\n".join(earlier))
        self.assertEqual(relayed("server"), earlier)

        host.start("server", "--cluster-init", PROCESS, "--log-format=json").ready()
        host.stop()
        records = [json.loads(text) for text in re.findall(r"(?m)^<\d>(\{.*)$", host.output)]
        own = [record for record in records if record.pop("component") == "server"]
        self.assertEqual(own, list(map(json.loads, log.read_text().splitlines()[len(earlier):])))
        self.assertIn("s1 stops", [record["msg"] for record in own])
        self.assertEqual(relayed("server"), [])

        # A program that a service has started inherits the variable, but not always the stream.
        name_journal(host, host.home / "another")
        host.start().ready()
        host.stop()
        self.assertNotRegex(host.output, r"(?m)^<\d>")
