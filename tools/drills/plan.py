"""The steps of a drill, their written form, and the steps that a seed stands for. No IO."""

import random
import re
from dataclasses import dataclass, replace

SHAPES = (("s1", "a1"), ("s1", "s2", "a1"), ("s1", "s2", "s3"))
# The words that may follow a step's name. HOST is any host of the drill.
GRAMMAR = {
    "backup": "HOST( consistent)?",
    "restore": "HOST (file|folder) (one|servers|all)",
    "recover": "HOST( reset)?",
    "off": "HOST",
    "remove": "HOST",
    "return": "HOST",
    "rotate": "HOST",
    "reboot": "(HOST|all)",
    "fill": "HOST (nearly|fully)",
    "disturb": "HOST",
    "manifests": "(add|drop|empty|garble|unlink|vanish)",
}
# The system calls at which a step can be interrupted, as strace's patterns.
CALLS = {"sync": "/^f(data)?sync", "rename": "/^rename", "mkdir": "/^mkdir", "unlink": "/^unlink",
         "list": "getdents64", "open": "openat", "read": "read", "connect": "connect"}
WRITES = ("sync", "rename", "mkdir", "unlink")
ERRORS = (*(("EIO", call) for call in (*WRITES, "list", "read")), ("EMFILE", "open"),
          ("EMFILE", "open"))
KILLS = tuple(("KILL", call) for call in WRITES)
# The faults that each step can have. `rotate` and `remove` only send requests, so their errors are
# the server's. A failed sync would stop it, which `disturb` covers.
FAULTS = {
    **dict.fromkeys(("backup", "restore", "recover", "return", "reboot"), KILLS + ERRORS),
    **dict.fromkeys(("rotate", "remove"), (("KILL", "connect"),) * 4 + ERRORS[1:]),
    "disturb": ERRORS,
}
# Every plan is built around one of these, in turn, so that a few seeds reach every runbook.
THEMES = (
    ("off a1", "restore s1 folder all"),
    ("manifests empty", "recover s1"),
    ("backup", "rotate", "restore"),
    ("remove", "backup", "return"),
    ("backup", "fill", "restore"),
    ("disturb", "restore"),
    ("off", "rotate", "return"),
    ("backup", "remove", "return", "restore"),
    ("recover", "reboot"),
    ("backup", "off", "restore", "backup", "restore"),
)
LENGTH = 5


@dataclass(frozen=True)
class Fault:
    """Each thread's `nth` call of this kind kills its process, or fails with this error."""

    effect: str
    call: str
    nth: int

    def __str__(self) -> str:
        return f"{self.effect}@{self.call}:{self.nth}"


@dataclass(frozen=True)
class Step:
    name: str
    words: tuple[str, ...]
    fault: Fault | None = None

    def __str__(self) -> str:
        return " ".join([self.name, *self.words, *([str(self.fault)] if self.fault else [])])


@dataclass(frozen=True)
class Plan:
    hosts: tuple[str, ...]
    steps: tuple[Step, ...]

    def __str__(self) -> str:
        return "; ".join([" ".join(["hosts", *self.hosts]), *map(str, self.steps)])

    @property
    def needs_schedule(self) -> bool:
        """Whether the servers must put frequent backups into a shared folder."""
        return any("folder" in step.words for step in self.steps)


def is_server(host: str) -> bool:
    return host.startswith("s")


@dataclass(frozen=True)
class Situation:
    """What decides which step can come next."""

    hosts: tuple[str, ...]
    # The one host that is switched off or removed.
    away: str | None = None
    # The server that saved the last backup file.
    saver: str | None = None

    @property
    def present(self) -> list[str]:
        return [host for host in self.hosts if host != self.away]

    @property
    def servers(self) -> list[str]:
        return [host for host in self.present if is_server(host)]

    def candidates(self, name: str) -> list[Step]:
        """Every step of this name that an operator could take now, without a fault."""
        def spare(servers: int) -> list[str]:
            return [host for host in self.hosts
                    if not self.away and (not is_server(host) or len(self.servers) >= servers)]

        sources = [f"{host} folder" for host in self.servers]
        sources += [f"{self.saver} file"] if self.saver in self.servers else []
        choices = {
            "backup": self.servers + [f"{host} consistent" for host in self.servers],
            "restore": [f"{source} {lost}" for source in sources
                        for lost in ("one", "servers", "all")],
            "recover": self.servers + [f"{host} reset" for host in self.servers],
            "off": spare(3),
            "remove": spare(2),
            "return": [self.away] if self.away else [],
            "rotate": self.servers,
            "reboot": [*self.present, "all"],
            "fill": [f"{host} {how}" for host in self.present for how in ("nearly", "fully")],
            "disturb": self.present,
            "manifests": re.findall(r"\w+", GRAMMAR["manifests"]),
        }
        return [Step(name, tuple(words.split())) for words in choices.get(name, [])]

    def after(self, step: Step) -> "Situation":
        if step.name in ("off", "remove", "return"):
            return replace(self, away=None if step.name == "return" else step.words[0])
        return replace(self, saver=step.words[0]) if step.name == "backup" else self


def parse(text: str) -> Plan:
    """Reads what `str(plan)` wrote. Raises ValueError for a step that cannot be taken."""
    first, *rest = [part.split() for part in text.split(";") if part.strip()] or [[]]
    hosts = tuple(first[1:])
    if (first[:2] != ["hosts", "s1"] or len(set(hosts)) < len(hosts)
            or not all(re.fullmatch(r"[sa]\d", host) for host in hosts)):
        raise ValueError("the steps begin with their servers and agents, as `hosts s1 s2 a1`")
    situation = Situation(hosts)
    steps: list[Step] = []
    for name, *words in rest:
        fault = None
        if words and (found := re.fullmatch(r"(\w+)@(\w+):([1-9]\d{0,3})", words[-1])):
            if (found[1], found[2]) not in FAULTS.get(name, ()):
                raise ValueError(f"`{name}` cannot have the fault {words[-1]}")
            fault = Fault(found[1], found[2], int(found[3]))
            words.pop()
        step = Step(name, tuple(words))
        if name not in GRAMMAR:
            raise ValueError(f"`{name}` is not one of {', '.join(GRAMMAR)}")
        if step not in situation.candidates(name):
            raise ValueError(
                f"`{step}` cannot be step {len(steps) + 1}; the form is `{name} {GRAMMAR[name]}`")
        if name == "disturb" and not fault:
            raise ValueError("`disturb` needs a fault, such as EIO@list:1")
        steps.append(replace(step, fault=fault))
        situation = situation.after(step)
    return Plan(hosts, tuple(steps))


def generate(seed: int) -> Plan:
    chance = random.Random(seed)
    theme = THEMES[(seed - 1) % len(THEMES)]
    while True:
        wishes = list(theme)
        while len(wishes) < LENGTH:
            wishes.insert(chance.randint(0, len(wishes)), chance.choice(list(GRAMMAR)))
        if plan := attempt(chance, chance.choice(SHAPES), wishes):
            return plan


def attempt(chance: random.Random, hosts: tuple[str, ...], wishes: list[str]) -> Plan | None:
    """A step for each wish, which gives its first words. None if one cannot be taken."""
    situation = Situation(hosts)
    steps: list[Step] = []
    for wish in wishes:
        fitting = [step for step in situation.candidates(wish.split()[0])
                   if str(step).startswith(wish)]
        if not fitting:
            return None
        # A saved file is there to be restored.
        step = chance.choice([step for step in fitting if "file" in step.words] or fitting)
        if step.name in FAULTS and (step.name == "disturb" or chance.random() < 0.5):
            effect, call = chance.choice(FAULTS[step.name])
            step = replace(step, fault=Fault(effect, call, chance.choice((1, 1, 2, 2, 3, 4, 6))))
        steps.append(step)
        situation = situation.after(step)
    if situation.away:
        steps.append(Step("return", (situation.away,)))
    return Plan(hosts, tuple(steps))
