"""Runs the jobs of a schedule as processes."""

import contextlib
import math
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from testing.jobs import Cost, Job, Result, judge
from testing.schedule import Schedule

# The time that an interrupted job gets to remove its files.
GRACE_SECONDS = 5
# A job and its namespaces end even if the run is killed outright.
WITH_PARENT = ("setpriv", "--pdeathsig", "KILL")
# Where Linux shares the processors among sessions, a nice value counts only within a session.
LOW_PRIORITY = (
    "sh", "-c", '(echo 19 >/proc/self/autogroup) 2>/dev/null; exec nice -n 19 "$@"', "-")


def core_count() -> int:
    """The processors that this process may use, within a container's quota if it has one."""
    cores = len(os.sched_getaffinity(0))
    with contextlib.suppress(OSError, ValueError):
        quota, period = map(int, Path("/sys/fs/cgroup/cpu.max").read_text().split())
        cores = min(cores, max(1, quota // period))
    return cores


class Child:
    """A started job, in a process group of its own."""

    def __init__(self, job: Job, shared: str, is_low_priority: bool) -> None:
        self.job: Job = job
        self.start: float = time.monotonic()
        self.folder: Path = Path(tempfile.mkdtemp(dir=shared))
        (self.folder / "report").touch()
        with open(self.folder / "output", "w") as log:
            self.process: subprocess.Popen[bytes] = subprocess.Popen(
                [*WITH_PARENT, *(LOW_PRIORITY if is_low_priority else []), *job.command,
                 *([str(self.folder / "report")] if job.writes_report else [])],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env={**os.environ, "MARTLET_TEST_SHARED": shared, "PYTHONUNBUFFERED": "1"},
                start_new_session=is_low_priority, process_group=None if is_low_priority else 0)

    def send(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def result(self) -> Result | None:
        """Returns None while the job runs, and kills it once it is past its limit."""
        seconds = time.monotonic() - self.start
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if pid == 0:
            if seconds > self.job.limit:
                self.send(signal.SIGKILL)
            return None
        code = self.process.returncode = os.waitstatus_to_exitcode(status)
        problem = ("" if code == 0 else f"timed out after {self.job.limit:g} s"
                   if seconds > self.job.limit else f"exited with code {code}")
        output, report = ((self.folder / name).read_text(errors="replace")
                          for name in ("output", "report"))
        return judge(self.job, Cost(seconds, usage.ru_utime + usage.ru_stime), output, report,
                     problem)


def end(children: list[Child]) -> None:
    limit = time.monotonic() + GRACE_SECONDS
    for child in children:
        child.send(signal.SIGINT)
    for child in children:
        with contextlib.suppress(subprocess.TimeoutExpired):
            child.process.wait(max(0, limit - time.monotonic()))
        child.send(signal.SIGKILL)
        child.process.wait()


def run(schedule: Schedule, finished: Callable[[Result], None], *, stop_after: float = math.inf,
        is_low_priority: bool = False) -> bool:
    """Runs each job at most once, and leaves none running. Returns False if a signal ended the run.
    The jobs that did not start, or did not finish, stay in the schedule."""
    signals: list[int] = []
    children: list[Child] = []
    start = time.monotonic()
    with contextlib.ExitStack() as stack:
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
            if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:
                stack.callback(signal.signal, number,
                               signal.signal(number, lambda caught, _: signals.append(caught)))
        shared = stack.enter_context(tempfile.TemporaryDirectory(prefix="martlet-run-"))
        stack.callback(end, children)
        has_room = True
        while not signals and time.monotonic() - start < stop_after:
            while has_room and (job := schedule.start_next(time.monotonic() - start)):
                children.append(Child(job, shared, is_low_priority))
            if not children:
                break
            has_room = False
            time.sleep(0.1)
            for child in list(children):
                if result := child.result():
                    children.remove(child)
                    schedule.finish(child.job, time.monotonic() - start)
                    has_room = True
                    finished(result)
    return not signals


@contextlib.contextmanager
def busy_cores() -> Iterator[None]:
    """Competes for every core meanwhile, so that races show."""
    spin = f"import os\nwhile os.getppid() == {os.getpid()}: sum(range(100000))"
    with contextlib.ExitStack() as stack:
        for _ in range(core_count()):
            process = subprocess.Popen([sys.executable, "-c", spin], start_new_session=True)
            stack.callback(process.wait)
            stack.callback(process.kill)
        yield
