"""The bugs of tools/campaigns/mutants that no simulator sees, each with the test that must.

They are edited into an overlay of the project, so that the usual build is reused and left as it is.
One build holds them all, and a variable of the environment turns one on."""

import os
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from testing.bundle import Profile, build_some

OVERLAY = """
mount -t tmpfs mutants "$0" && mkdir "$0/upper" "$0/work" &&
mount -t overlay mutants -o "userxattr,lowerdir=.,upperdir=$0/upper,workdir=$0/work" "$PWD" &&
cd "$PWD" && exec "$@"
"""


@dataclass(frozen=True)
class Edit:
    number: int
    name: str
    file: str
    # Text that the file has once, and what is put before it. ON is true while the bug is chosen.
    anchor: str
    inserted: str
    test: str

    @property
    def is_end_to_end(self) -> bool:
        return self.test.startswith("test_")

    @property
    def target(self) -> str:
        return Path(self.file).parts[1] + "Tests"

    @property
    def variable(self) -> str:
        return f"MARTLET_MUTANT_{self.number}"

    def apply(self) -> None:
        path = Path("Sources", self.file)
        text = path.read_text()
        if text.count(self.anchor) != 1:
            raise SystemExit(f"mutant {self.number}: {path} must hold `{self.anchor}` once")
        inserted = self.inserted.replace("ON", f'(unsafe getenv("{self.variable}") != nil)')
        path.write_text("import Glibc\n" + text.replace(self.anchor, inserted + self.anchor))

    def exit_code(self, program: Path, is_on: bool) -> int:
        command = ([sys.executable, "Tests/EndToEnd/run.py"] if self.is_end_to_end
                   else [str(program), "--testing-library", "swift-testing", "--filter"])
        return subprocess.run(
            [*command, self.test],
            env={**os.environ, "MARTLET_TEST_BINARIES": str(Path(".build/release").absolute()),
                 **({self.variable: "1"} if is_on else {})},
            capture_output=True, check=False).returncode

    def verdict(self, program: Path) -> str:
        if self.exit_code(program, is_on=False) != 0:
            return f"not caught: `{self.test}` does not pass without it"
        if self.exit_code(program, is_on=True) == 0:
            return f"not caught by `{self.test}`"
        return f"broke the test `{self.test}`"


EDITS: list[Edit] = [
    Edit(90, "forkedMemberCounts", "Storage/Raft/Progress.swift",
         "hasConflict = true", "if ON { return }; ", "aMemberBeyondTheLogCountsForNothing"),
    Edit(91, "snapshotHidesConflict", "Storage/Raft/Raft+Conflict.swift",
         "peer.match < termStart", "!ON, ", "aNewerSnapshotHidesNoConflict"),
    Edit(92, "transferKeepsPace", "Storage/Raft/Raft+Transfer.swift",
         "peer.id == transferee", "!ON, ", "aTransferWaitsForASlowDisk"),
    Edit(93, "hangingMemberAwaited", "Support/HTTP/GRPCChannel.swift",
         "tls == nil, endpoints.count > 1", "!ON, ", "passes over a server that hangs"),
    Edit(94, "unfinishedChangeKept", "Storage/Keyspace/Buffer/UnfinishedChange.swift",
         "let (file, point) = try find", "!ON, ", "a crash within it takes it back"),
    Edit(95, "writesIgnoreCommit", "Storage/ReplicaCore/ReplicaCore+Commits.swift",
         "let began: MonotonicTime = commits", "!ON, ", "holds writes back behind a slow commit"),
    Edit(96, "droppedConnectionWarns", "Support/HTTP/ProtocolSelector.swift",
         "code == ECONNRESET", "!ON, ", "leaves during the handshake"),
    Edit(97, "bumpUnreported", "Storage/Backup/Restore.swift",
         "(path, bump)", "ON ? (path, 0) : ", "bumpedRevisionsAreNeverUsedTwice"),
    Edit(98, "goAwayWarns", "Support/HTTP/HTTP2Connection+Session.swift",
         "!isGoingAway", "ON || ", "takes its leave"),
    Edit(99, "equalTermsHideConflict", "Storage/Raft/Raft+Leader.swift",
         "hint == hintIndex", "!ON && ", "equalTermsHideNoConflict"),
    Edit(300, "storeBecomesKubernetes", "Hosts/Configuration/HostFiles/Directory/StoredHost.swift",
         "!hasKubeconfig && !hasNetwork", "!ON && ",
         "test_the_store_commands"),
    Edit(301, "swapKeepsQuota", "Etcd/EtcdMember/Swap/QuotaAllowance.swift",
         "quota > 0, Files", "!ON, ", "test_the_room_that_etcd_had_is_left"),
    Edit(302, "exportHasNoStatus", "Programs/CLI/Store/Snapshot/StoreSnapshot.swift",
         "let etcd = try DatabaseStatus", "!ON, ", "test_the_status_of_an_export"),
    Edit(303, "deletedKeysHidden", "Programs/Inspection/Reports/DeletedKeysReport.swift",
         "last.isDelete", "!ON, ", "deletedKeysAreListed"),
    Edit(304, "hexKeyIsText", "Programs/Inspection/DumpOptions.swift",
         "hex else { return Array", "!ON, ", "aKeyCanBeNamedAsItIsPrinted"),
    Edit(305, "slowLearnerNeverVotes", "Storage/Raft/CatchUp.swift",
         "steadyRounds >= Self", "!ON && ", "aLearnerWithASlowDiskCatchesUp"),
    Edit(306, "hangingMemberIsUp", "Storage/ReplicaCore/ReplicaCore+Members.swift",
         "environment.isUp(member) && raft", "ON ? environment.isUp(member) : ",
         "aMemberThatHangsCanBeReplaced"),
]


def try_in_overlay(edits: list[Edit]) -> None:
    """Prints a line for each: its number, its name and the verdict."""
    kind = subprocess.check_output(["findmnt", "-no", "SOURCE", "--mountpoint", "."], text=True)
    if kind.split()[-1] != "mutants":
        raise SystemExit("the project itself would be edited; run tools/campaigns/mutants")
    with os.fdopen(os.dup(1), "w") as verdicts:
        os.dup2(2, 1)
        for edit in edits:
            edit.apply()
        program = Path(".build/edited-mutants.xctest")
        if any(edit.is_end_to_end for edit in edits):
            subprocess.check_call(["tools/build", "--target", "ClusterPrograms"])
        if targets := sorted({edit.target for edit in edits if not edit.is_end_to_end}):
            build_some(Profile(is_optimized=False), targets, program)
        for edit in edits:
            print(f"{edit.number} {edit.name}: {edit.verdict(program)}", file=verdicts)


def main(words: list[str]) -> int:
    """Tries the bugs with these numbers, or all if there is none."""
    edits = [edit for edit in EDITS if not words or str(edit.number) in words]
    if not edits:
        return 0
    if "--inside" in words:
        try_in_overlay(edits)
        return 0
    with tempfile.TemporaryDirectory() as folder:
        return subprocess.call([
            "unshare", "--map-root-user", "--mount", "sh", "-c", OVERLAY, folder, sys.executable,
            "-m", "testing.edited_mutants", "--inside", *(str(edit.number) for edit in edits)])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
