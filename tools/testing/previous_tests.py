"""Runs the previous release's own end-to-end tests, taken from git, on today's programs.

A test may fail only if previous_differences.tsv gives the reason and the text of its failure.
A listed test that passes fails the run too, so that the list stays true."""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COMMIT = "3ca5dad9"
DIFFERENCES = Path(__file__).with_name("previous_differences.tsv")
KINDS = ("corrected result", "reworded message")
# These test that release's scripts, which build its sources, and not the programs.
LEFT_OUT = {"test_checks", "test_loop", "test_packages"}


@dataclass(frozen=True)
class Difference:
    test: str
    # The report of the failure must contain this text.
    failure: str
    kind: str
    reason: str


def parse(table: str) -> list[Difference]:
    """The rows below the heading. Raises ValueError for one that gives no allowed reason."""
    rows = [line.split("\t") for line in table.splitlines()[1:]]
    for number, row in enumerate(rows, 2):
        if len(row) != 4 or not all(row) or row[2] not in KINDS:
            raise ValueError(f"{DIFFERENCES.name}:{number}: a row has a test, its failure, "
                             f"{' or '.join(map(repr, KINDS))}, and a reason")
    return [Difference(*row) for row in rows]


def faults(output: str, modules: set[str], differences: list[Difference]) -> list[str]:
    """What the differences do not explain in the output of that release's runner."""
    counts = re.search(r"(?m)^(\d+) passed, (\d+) failed, \d+ skipped\n\Z", output)
    if not counts or counts[1] == counts[2] == "0":
        return ["the run did not finish, or ran no test"]
    # The runner repeats the failures after its table of modules.
    reports = re.split(r"(?m)^FAILED ", output.rpartition(" s of CPU  ")[2])[1:]
    if len(reports) < int(counts[2]):
        return [f"{counts[2]} tests failed, but only {len(reports)} are named"]

    def explains(one: Difference, report: str) -> bool:
        return bool(re.match(re.escape(one.test) + "[: ]", report)) and one.failure in report

    return [report.partition("\n")[0] for report in reports
            if not any(explains(one, report) for one in differences)] + [
        f"{one.test} does not fail as listed" for one in differences
        if one.test.partition(".")[0] in modules
        and not any(explains(one, report) for report in reports)]


def run(tree: Path, modules: set[str]) -> str:
    """Shows and returns the output. Each module runs in namespaces of its own."""
    binaries = Path(os.environ.get("MARTLET_TEST_BINARIES", ROOT / ".build/release")).absolute()
    environment = {**os.environ, "MARTLET_TEST_BINARIES": str(binaries)}
    # To those tests, the previous release is 0.5.
    environment.pop("MARTLET_TEST_PREVIOUS", None)
    if older := environment.get("MARTLET_TEST_RELEASE_0_5"):
        environment["MARTLET_TEST_PREVIOUS"] = older
    lines: list[str] = []
    with subprocess.Popen([sys.executable, "Tests/EndToEnd/run.py", "--modules", *sorted(modules)],
                          cwd=tree, env=environment, stdout=subprocess.PIPE, text=True) as runner:
        for line in runner.stdout or ():
            print("| " + line, end="", flush=True)
            lines.append(line)
    return "".join(lines)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("modules", nargs="*", help="run only these, such as test_dump")
    named = set(parser.parse_args().modules)
    differences = parse(DIFFERENCES.read_text())
    archive = subprocess.run(["git", "-C", ROOT, "archive", COMMIT], stdout=subprocess.PIPE)
    if archive.returncode:
        sys.exit("this clone lacks the previous release; run git fetch --unshallow")
    with tempfile.TemporaryDirectory(prefix="previous-tests-", dir=ROOT / ".build") as folder:
        tree = Path(folder)
        # Some tests run as another user.
        tree.chmod(0o755)
        subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
        modules = named or {path.stem for path in tree.glob("Tests/EndToEnd/test_*.py")} - LEFT_OUT
        found = faults(run(tree, modules), modules, differences)
    for fault in found:
        print(f"FAILED {fault}")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
