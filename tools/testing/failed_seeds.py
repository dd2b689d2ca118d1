"""Every seed that has failed, for a fault of Martlet or of a checker. CI plays them all."""

import shlex
from dataclasses import replace

from testing.campaigns import Campaign, Host, Needs
from testing.jobs import Job

STAGE = "seeds that once failed"

RAFT_FUZZ = """
    27 97 103 140 244 365 462 909 934 1320 1361 1472 1648 1669 2097 2719 3277 4156 4221 5531 5829
    6054 6467 8565 8748 10162 10312 10768 22030 311943610 549702521 908300145 908300529
    1000383493 1013168947 1847101275 2911300933 3327230215 7889503965 8057869071 8791557337"""
# A seed plays another run whenever Raft's timing changes. These bounds always reach the faults of
# seeds 5531 and 365, as mutants 85 and 86 show.
RAFT_BOUNDS = """
    learners=1,changes=1 learners=0,changes=0,heartbeats=0,entries=1,snapshots=1,messages=2"""
SLOW_DISK = "--seed 825711287 --only churn,kill,pause,slowDisk --replicas 1"
CLUSTER_FUZZ = "57 1076 25650811 25651518 25652328 45764343 45764377 1125992141 2912290235"
CONTROLLER_COMPARE = "58 924747251"
NODE_COMPARE = "48 11512 38954 38995"
REQUEST_COMPARE = "1476690472"
# Each seed with the kinds that differed.
KUBE_COMPARE = {1480067353: "Service",
                2122424314: "CustomResourceDefinition,HorizontalPodAutoscaler",
                876145361: "ControllerRevision,HorizontalPodAutoscaler",
                156113588: "CustomResourceDefinition,Machine",
                1916290469: "Event,Secret,Service",
                1043264818: "Deployment,HorizontalPodAutoscaler,Secret",
                127712398: "Service",
                1901176546: "CustomResourceDefinition",
                1084011378: "CustomResourceDefinition,Service",
                1084011381: "Event,Pod",
                1084011385: "CustomResourceDefinition",
                1084011387: "HorizontalPodAutoscaler",
                1084011389: "Job",
                13064710: "CustomResourceDefinition",
                13064716: "EndpointSlice,Service",
                13064718: "Deployment",
                323109116: "CustomResourceDefinition",
                825242798: "Event"}
NETWORK_CAMPAIGN = "2138717754"
DRILL = "1 2 16 18 29"
LIVED_IN_UNDO = "9 282376"
LIVED_IN_RESTORE = "301988"


def one_by_one(simulator: str, seeds: str, flag: str = "--seed") -> str:
    """The simulators take one `--seed` at a time."""
    script = f'for seed; do "$0" {flag} "$seed" || exit; done'
    return f"sh -c {shlex.quote(script)} {{bin}}/{simulator} {seeds}"


REPLAYS: list[tuple[str, str, Needs]] = [
    ("raft-fuzz", one_by_one("raft-fuzz", RAFT_FUZZ), "programs"),
    ("raft-fuzz searches", one_by_one("raft-fuzz", RAFT_BOUNDS, "--exhaust --bounds"),
     "programs"),
    ("raft-fuzz on a slow disk", f"{{bin}}/raft-fuzz {SLOW_DISK}", "programs"),
    ("cluster-fuzz", one_by_one("cluster-fuzz", CLUSTER_FUZZ), "programs"),
    ("controller-compare", f"tools/comparisons/controller-compare --seed {CONTROLLER_COMPARE}",
     "clients"),
    ("node-compare", f"tools/comparisons/node-compare --seed {NODE_COMPARE}", "root"),
    ("network-campaign", f"tools/campaigns/network-campaign --seed {NETWORK_CAMPAIGN}", "root"),
    ("gateway-compare", "tools/comparisons/gateway-compare --seed 1213301222 --requests 2000",
     "clients"),
    *((f"request-compare {seed}",
       f"{{python}} tools/comparisons/request-compare --seed {seed} --requests 2000", "clients")
      for seed in REQUEST_COMPARE.split()),
    *((f"kube-compare {seed}", f"tools/comparisons/kube-compare --seed {seed} --only {kinds}",
       "clients")
      for seed, kinds in KUBE_COMPARE.items()),
    *((f"drill {seed}", f"tools/campaigns/drill --jobs 4 --seed {seed}", "root")
      for seed in DRILL.split()),
    *((f"undo {seed}", f"tools/campaigns/lived-in --campaign undo --seed {seed}", "root")
      for seed in LIVED_IN_UNDO.split()),
    *((f"restore {seed}", f"tools/campaigns/drill --lived-in --seed {seed}", "root")
      for seed in LIVED_IN_RESTORE.split()),
]


def jobs(host: Host) -> list[Job]:
    return [replace(Campaign(f"replay of {name}", command, {"all": ""}, needs).job("all", host),
                    stage=STAGE) for name, command, needs in REPLAYS]
