"""Runs the end-to-end tests and ends with one line: `N passed, N failed, N skipped`.

Each module runs in its own network, mount and PID namespaces (tools/isolated). Modules run in
parallel, except those that set `RUN_ALONE = True`. Numbered tests build on one another, so
selecting one also selects the earlier ones of its class. A module's `EXTRA_SECONDS` are added to
its timeout. A module also fails if its programs report a trap or a blocking call (reports.py).
"""

import argparse
import collections
import importlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import reports

HERE = pathlib.Path(__file__).resolve().parent
ISOLATED = HERE.parents[1] / "tools" / "isolated"


class Loader(unittest.TestLoader):
    def getTestCaseNames(self, case):
        chosen = super().getTestCaseNames(case)
        last = max((name for name in chosen if re.match(r"test_\d", name)), default="")
        patterns, self.testNamePatterns = self.testNamePatterns, None
        every = super().getTestCaseNames(case)
        self.testNamePatterns = patterns
        return [name for name in every
                if name in chosen or re.match(r"test_\d", name) and name < last]


class CountingResult(unittest.TextTestResult):
    passed = 0

    def addSuccess(self, test):
        super().addSuccess(test)
        self.passed += 1


@dataclass
class Outcome:
    module: str
    seconds: float
    passed: int
    failed: int
    skipped: int
    # The names and tracebacks of the failed tests.
    details: str
    # Why each skipped test was skipped.
    reasons: list
    cpu_seconds: float

    def __str__(self):
        skipped = f", {self.skipped} skipped" if self.skipped else ""
        failed = f", {self.failed} FAILED" if self.failed else ""
        return (f"{self.seconds:5.0f} s {self.cpu_seconds:4.0f} s of CPU  {self.module}: "
                f"{self.passed} ok{skipped}{failed}")


def load(module, part):
    loader = Loader()
    loader.testNamePatterns = [f"*{part}*"]
    return loader.loadTestsFromModule(importlib.import_module(module))


def select(part, names, only_lists):
    """The modules with matching tests: those to run in parallel, and those to run alone."""
    parallel, alone = [], []
    # Large modules first, so that the last ones to finish are short.
    for path in sorted(HERE.glob("test_*.py"), key=lambda path: -path.stat().st_size):
        if names and path.stem not in names:
            continue
        try:
            if load(path.stem, part).countTestCases() == 0:
                continue
        except Exception:
            # A run reports the import error. A list is made before the clients are installed.
            text = path.stem + path.read_text()
            if only_lists and not all(word in text for word in part.split(".")):
                continue
        is_alone = getattr(sys.modules.get(path.stem), "RUN_ALONE", False)
        (alone if is_alone else parallel).append(path.stem)
    return parallel, alone


def shorten(text):
    return text if len(text) <= 2000 else f"{text[:1400]}\n[...]\n{text[-600:]}"


def cause(trace):
    """The last exception of a traceback in one line, with the last line of a test that led to it."""
    last = trace.rpartition("Traceback (most recent call last):\n")[2]
    places = re.findall(r'(?m)^  File ".*/(test_\w+\.py)", line (\d+)', last)
    exception = re.search(r"(?ms)^\S.*", last)
    words = " ".join(exception[0].split())[:400] if exception else ""
    return f"{':'.join(places[-1])}: {words}" if places else words


def work(module, report, part):
    # Under nohup, clusters would inherit that the signal is ignored; a handler is not inherited.
    if signal.getsignal(signal.SIGHUP) == signal.SIG_IGN:
        signal.signal(signal.SIGHUP, lambda *_: None)
    # The same holds for SIGINT in a shell's background.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    runner = unittest.TextTestRunner(verbosity=2, resultclass=CountingResult)
    # The programs of some tests run as other users.
    with tempfile.TemporaryDirectory(prefix="martlet-calls-") as folder:
        calls = pathlib.Path(folder, "calls")
        calls.touch()
        calls.chmod(0o622)
        calls.parent.chmod(0o711)
        os.environ["MARTLET_BLOCKING_CALLS"] = str(calls)
        result = runner.run(load(module, part))
        faults = reports.faults(calls.read_text(errors="replace"))
    failures = [f"FAILED {test.id()}: {cause(trace)}\n{shorten(trace)}"
                for test, trace in result.failures + result.errors]
    failures += [f"FAILED {test}: unexpected success\n" for test in result.unexpectedSuccesses]
    failures += [f"FAILED {module}: {fault}\n" for fault in faults]
    pathlib.Path(report).write_text(
        json.dumps([result.passed, len(failures), len(result.skipped), "".join(failures),
                    [reason for _, reason in result.skipped], sum(os.times()[:4])]))


def run_isolated(module, arguments):
    start = time.monotonic()
    timeout = arguments.timeout + getattr(sys.modules.get(module), "EXTRA_SECONDS", 0)
    with tempfile.NamedTemporaryFile() as report, tempfile.TemporaryFile() as log:
        try:
            code = subprocess.run(
                [ISOLATED, sys.executable, "-u", __file__, "--worker", module, report.name,
                 arguments.filter],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, timeout=timeout
            ).returncode
            problem = f"exited with code {code}" if code else ""
        except subprocess.TimeoutExpired:
            problem = f"timed out after {timeout:g} s"
        counts = report.read()
        log.seek(0)
        output = log.read().decode(errors="replace") + problem
    print(f"-- {module}\n{output}", flush=True)
    unfinished = (0, 1, 0, f"FAILED {module}\n{output[-600:]}\n", [], 0)
    return Outcome(module, time.monotonic() - start,
                   *(json.loads(counts) if counts and not problem else unfinished))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("filter", nargs="?", default="", help="part of module.Class.test")
    # Most modules spend much of their time waiting.
    parser.add_argument("--jobs", type=int, default=min(8, len(os.sched_getaffinity(0)) + 2),
                        help="modules to run at once (default: %(default)s)")
    parser.add_argument("--timeout", type=float, default=600,
                        help="seconds allowed per module (default: %(default)s)")
    parser.add_argument("--allow-empty", action="store_true", help="succeed if no test matches")
    parser.add_argument("--modules", nargs="+", metavar="NAME", help="run only these modules")
    parser.add_argument("--list", action="store_true", help="print the modules instead")
    parser.add_argument("--worker", nargs=2, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.worker:
        work(*arguments.worker, arguments.filter)
        return 0

    for name in arguments.modules or []:
        if not (HERE / f"{name}.py").exists():
            parser.error(f"there is no module {name}")
    parallel, alone = select(arguments.filter, arguments.modules, arguments.list)
    if arguments.list:
        print(*parallel, *alone, sep="\n")
        return 0
    with ThreadPoolExecutor(arguments.jobs) as pool:
        outcomes = list(pool.map(lambda module: run_isolated(module, arguments), parallel))
    outcomes += [run_isolated(module, arguments) for module in alone]
    for outcome in sorted(outcomes, key=lambda outcome: (outcome.failed, outcome.seconds)):
        print(outcome)
    reasons = collections.Counter(reason for outcome in outcomes for reason in outcome.reasons)
    for reason, count in reasons.most_common():
        print(f"skipped: {reason} ({count})")
    # Repeated here because a CI log may keep only its end.
    print("".join(outcome.details for outcome in outcomes), end="")
    failed = sum(outcome.failed for outcome in outcomes)
    print(f"{sum(outcome.passed for outcome in outcomes)} passed, {failed} failed, "
          f"{sum(outcome.skipped for outcome in outcomes)} skipped")
    return 1 if failed or not (outcomes or arguments.allow_empty) else 0


if __name__ == "__main__":
    sys.exit(main())
