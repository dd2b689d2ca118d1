"""The lived-in cluster as tools/bench cluster runs it: on one host whose use can be measured."""

import json
import time
from collections.abc import Sequence
from contextlib import ExitStack

from campaigns.drills.ledger import Finding
from campaigns.drills.site import Host, Site, require
from campaigns.lived_in import parts
from campaigns.lived_in.client import PASSWORD
from campaigns.lived_in.fixture import DAY, LivedIn
from cluster import run
from cluster_meter import Meter
from kubelets import private_cgroups
from wrong_clock import clock_library

PROBE_SECONDS: float = 0.5


class MeteredHost(Host):
    """Its /var/lib is on `disk`, and its service runs in cgroups of its own. The volumes and the
    pods' logs are the applications' own writes, so they are kept off that disk."""

    volumes: str = "/var/lib/martlet/node/storage"

    def __init__(self, site: Site, disk: str) -> None:
        self.disk: str = disk
        self.until_power_off: ExitStack = ExitStack()
        super().__init__(site, "s1")
        site.hosts[self.name] = self
        site.lan.machines.append(self)

    def boot(self, address: str) -> None:
        if not self.data.parent.is_mount():
            run(["mount", "--bind", self.disk, str(self.data.parent)])
            (self.home / "volumes").mkdir()
        super().boot(address)
        self.run("mount", "--mkdir", "--bind", str(self.home / "volumes"), self.volumes)

    def launch(self, words: Sequence[str], prefix: Sequence[str] = ()) -> None:
        super().launch(words, [*self.until_power_off.enter_context(private_cgroups()), *prefix])

    def tend(self) -> None:
        """A restart would spoil the figures."""
        if self.service and self.process.poll() is not None:
            raise Finding(f"the service has ended: {self.said}")

    def power_off(self) -> None:
        with self.until_power_off:
            super().power_off()

    def meter(self) -> Meter:
        return Meter(self.process.pid, self.disk)


class Subject(LivedIn):
    """Martlet. Upstream's side replaces only the steps that it has to take differently."""

    def __init__(self, host: MeteredHost) -> None:
        super().__init__(host.site)
        self.host: MeteredHost = host
        self.reboot_seconds: float = 0

    def await_answer(self) -> float:
        """The seconds from the start of the host's service to the web application's answer."""
        self.site.until("the shop does not answer", lambda: require(
            self.client.request("shop", "/banner", {}, PASSWORD, PROBE_SECONDS)[0] == 200),
            every=0.05)
        return time.monotonic() - self.host.started

    def let_pass(self, days: int) -> None:
        """Prepares a stop of that many days."""
        self.days_ahead += days
        self.site.clock_library = clock_library(self.site.lan.folder, self.days_ahead * DAY)

    def stop_for(self, days: int) -> None:
        self.let_pass(days)
        self.host.halt()
        self.host.power_off()
        self.host.service = self.host.usual
        self.host.launch(self.host.usual)
        self.reboot_seconds = self.await_answer()

    def suspend_cron_job(self) -> None:
        """Returns when its last Job has ended."""
        self.must("editor", """kubectl patch cronjob/visit -p '{"spec": {"suspend": true}}'""")
        self.site.until("the CronJob's last Job does not end", lambda: require(not self.api(
            "GET", "/apis/batch/v1/namespaces/shop/cronjobs/visit")["status"].get("active")))

    def roll_out(self, pods: int) -> float:
        """The seconds until a new Deployment has all its pods available."""
        labels = {"app": "many"}
        container = {"name": "main", "image": parts.IMAGE, "command": ["httpd", "-f"]}
        start = time.monotonic()
        self.must("editor", "kubectl create --validate=false -f -", json.dumps({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "many"},
            "spec": {"replicas": pods, "selector": {"matchLabels": labels}, "template": {
                "metadata": {"labels": labels}, "spec": {"containers": [container]}}}}))
        self.must("editor", "kubectl rollout status deployment/many")
        seconds = time.monotonic() - start
        running = sum(process.name == "httpd" for process in self.host.meter().in_pods())
        if running != pods:
            raise Finding(f"the rollout has ended, but {running} of {pods} pods run")
        return seconds

    def verify(self) -> None:
        """Raises Finding unless the applications serve, and hold all that they acknowledged."""
        self.host.tend()
        if faults := self.check().faults:
            raise Finding("; ".join(faults))
