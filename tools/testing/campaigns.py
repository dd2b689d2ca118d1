"""The seeded campaigns and the comparisons with peers, and how long each runs."""

import os
import shlex
from dataclasses import dataclass
from typing import Literal

from testing.jobs import Job

Length = Literal["short", "all", "long"]
Needs = Literal["programs", "clients", "root"]


@dataclass(frozen=True)
class Host:
    """Where the programs are, and what this host lacks, each as a sentence or empty."""
    programs: str = ".build/release"
    no_namespaces: str = ""
    no_clients: str = ""
    no_root: str = ""

    def obstacle(self, needs: Needs) -> str:
        if needs == "programs":
            return ""
        return self.no_namespaces or self.no_clients or (self.no_root if needs == "root" else "")


@dataclass(frozen=True)
class Campaign:
    name: str
    # `{first}` is the first seed, `{size}` one of the sizes, and `{seeds}` that many seeds.
    command: str
    # The campaign belongs to the runs that it has a size for.
    sizes: dict[Length, str]
    needs: Needs = "clients"
    runs_alone: bool = False
    usual_first: int = 1
    is_in_every_budget: bool = False

    @property
    def is_seeded(self) -> bool:
        return "{first}" in self.command or "{seeds}" in self.command

    def job(self, length: Length, host: Host, first: int | None = None) -> Job:
        size, first = self.sizes[length], first or self.usual_first
        seeds = range(first, first + int(size)) if "{seeds}" in self.command else []
        line = self.command.replace("{size}", size).format(
            first=first, seeds=" ".join(map(str, seeds)), bin=shlex.quote(host.programs),
            python=shlex.quote(os.environ.get("MARTLET_TEST_PYTHON", "python3")),
            etcd=shlex.quote(os.environ.get("MARTLET_TEST_ETCD_FOLDER", "")))
        isolation = [] if host.no_namespaces else ["tools/isolated"]
        # The table has no times for the long sizes, and a long run can resume after any stage.
        return Job(self.name + (", short" if length == "short" else ""),
                   (*isolation, *shlex.split(line)), self.name,
                   limit=3600 if length == "long" else 900,
                   runs_alone=self.runs_alone or length == "long",
                   obstacle=host.obstacle(self.needs))


CAMPAIGNS: list[Campaign] = [
    Campaign("simulator", "{bin}/raft-fuzz --first-seed {first} --seeds {size}",
             {"short": "40", "all": "100", "long": "10000"}, "programs", runs_alone=True),
    Campaign("simulator determinism", "tools/testing/twice {bin}/raft-fuzz --seeds {size}",
             {"short": "4", "all": "12", "long": "12"}, "programs", runs_alone=True),
    Campaign("state search", "{bin}/raft-fuzz --exhaust {size}",
             {"short": "--bounds learners=0,heartbeats=any", "all": "",
              "long": "--bounds learners=0,changes=0,terms=3,timeouts=2,entries=1,crashes=1,"
                      "messages=2,states=20000000"},
             "programs"),
    Campaign("power cuts", "{bin}/crash-images --seed {first} --images {size}",
             {"short": "500 --writes 80", "all": "2000 --writes 80", "long": "20000 --writes 240"},
             "programs"),
    Campaign("cluster simulator", "{bin}/cluster-fuzz --first-seed {first} --seeds {size}",
             {"short": "12", "all": "80", "long": "2000"}, "programs", runs_alone=True),
    Campaign("cluster simulator determinism",
             "tools/testing/twice {bin}/cluster-fuzz --seeds {size}",
             {"short": "4", "all": "12", "long": "12"}, "programs", runs_alone=True),
    Campaign("operator drill", "tools/campaigns/drill --jobs 4 --seed {seeds}",
             {"all": "1", "long": "40"}, "root"),
    Campaign("undo beside applications", "tools/campaigns/lived-in --campaign undo --seed {first}",
             {"all": "", "long": ""}, "root", usual_first=9),
    Campaign("why beside applications", "tools/campaigns/lived-in --campaign why --seed {first}",
             {"all": "", "long": ""}, "root"),
    Campaign("freezes beside applications",
             "tools/campaigns/lived-in --campaign freeze --seed {first}",
             {"all": "", "long": ""}, "root", is_in_every_budget=True),
    Campaign("restore beside applications", "tools/campaigns/drill --lived-in --seed {seeds}",
             {"all": "1", "long": "20"}, "root"),
    Campaign("network repair", "tools/campaigns/network-campaign --seed {seeds}",
             {"short": "1", "all": "2", "long": "30"}, "root"),
    Campaign("swap from etcd", "tools/campaigns/swap-campaign --seed {seeds}",
             {"all": "1", "long": "50"}),
    Campaign("etcdctl against etcd", "tools/comparisons/etcd-compare {size}",
             {"all": "--no-checks --etcdctl {etcd}/etcdctl", "long": ""}),
    Campaign("gRPC against etcd",
             "{python} tools/comparisons/request-compare --seed {first} --requests {size}",
             {"all": "2000", "long": "5000"}),
    Campaign("JSON gateway against etcd",
             "tools/comparisons/gateway-compare --seed {first} --requests {size}",
             {"all": "2000", "long": "5000"}),
    Campaign("API against kube-apiserver", "tools/comparisons/kube-compare --seed {first}",
             {"all": "", "long": ""}),
    Campaign("controllers against Kubernetes",
             "tools/comparisons/controller-compare --seed {seeds}",
             {"all": "11", "long": "200"}),
    Campaign("agent against the kubelet", "tools/comparisons/node-compare --seed {seeds}",
             {"all": "4", "long": "200"}, "root"),
    Campaign("black box", "tools/campaigns/black-box --minutes {size} --seed {first}",
             {"all": "1", "long": "10"}, "root", runs_alone=True),
]
