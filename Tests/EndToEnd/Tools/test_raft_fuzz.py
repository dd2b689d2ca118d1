"""Steering raft-fuzz, and its report in headless Chromium. All of it holds for any seed."""

import contextlib
import json
import os
import pathlib
import pty
import re
import subprocess
import tempfile
import unittest

from browser import capture, chromium, new_page
from cluster import BINARIES, run

FUZZ = f"{BINARIES}/raft-fuzz"
DATA = re.compile(r'(?<=<script id="run" type="application/json">).*')


class FuzzTools:
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.report = self.folder / "run.html"

    def fuzz(self, line, check=True):
        return run([FUZZ, *line.split()], cwd=self.folder, check=check, timeout=300)

    def record(self, line):
        self.fuzz(f"--seed 5 --report run.html {line}")
        return json.loads(DATA.search(self.report.read_text()).group())


class VerdictTests(FuzzTools, unittest.TestCase):
    def verdict(self, line):
        done = self.fuzz(f"--json {line}", check=False)
        verdict = json.loads(done.out)
        self.assertEqual((verdict["exitCode"], verdict["message"]),
                         (done.code, done.err.splitlines()[-1]))
        return verdict

    def test_seeds_that_pass(self):
        verdict = self.verdict("--first-seed 4 --seeds 2 --steps 500")
        self.assertEqual([verdict[key] for key in ("result", "firstSeed", "passedSeeds")],
                         ["ok", "4", 2])
        self.assertIn(verdict["traceHash"], self.fuzz("--first-seed 4 --seeds 2 --steps 500").out)

    def test_a_failing_seed_is_replayed(self):
        verdict = self.verdict("--plant-bug --no-shrink")
        again = self.verdict(verdict["replay"].removeprefix("raft-fuzz") + " --no-shrink")
        self.assertEqual((again["result"], again["failedSeed"]),
                         ("correctness", verdict["failedSeed"]))

    def test_a_search(self):
        verdict = self.verdict("--exhaust --bounds states=100")
        self.assertEqual(verdict["result"], "uncovered")
        self.assertGreaterEqual(verdict["states"], 100)

    def test_standard_output_is_not_shared(self):
        done = self.fuzz("--json --seed 1 --history -", check=False)
        self.assertEqual(done.code, 64)
        self.assertIn("--history and --json name the same file", done.err)


class SteeringTests(FuzzTools, unittest.TestCase):
    def test_every_listed_fault_happens_however_few_the_steps(self):
        scenarios, faults, _ = (re.findall(r"^  (\S+)", part, re.MULTILINE)
                                for part in self.fuzz("--list").out.split("\n\n"))
        self.assertEqual(scenarios, ["isolated-leader", "one-way-link", "bridge", "flapping-link",
                                     "partition-during-member-change"])
        for fault in faults[:faults.index("loss")]:
            with self.subTest(fault):
                seen = self.record(f"--only {fault} --replicas 3 --steps 1")["timeline"]["faults"]
                self.assertEqual({each["name"] for each in seen}, {fault})

    def test_scenarios_cut_what_they_name(self):
        for name, links in [("isolated-leader", 8), ("one-way-link", 1), ("flapping-link", 2),
                            ("bridge", 8)]:
            with self.subTest(name):
                timeline = self.record(f"--scenario {name} --replicas 5 --steps 1")["timeline"]
                cut = next(cut for cut in timeline["cuts"] if cut["links"])
                self.assertEqual(len(cut["links"]), links)
                self.assertEqual([phase["name"] for phase in timeline["phases"]],
                                 ["faults", "lasting partition", "healed"])
                if name == "bridge":
                    self.assertEqual(len({end for link in cut["links"] for end in link}), 4)
                    continue
                victim = timeline["faults"][0]["replica"]
                self.assertTrue(all(victim in link for link in cut["links"]))
                states = [state["name"] for state in timeline["lanes"][victim - 1]
                          if state["time"] <= cut["time"]]
                self.assertEqual(states[-1], "leader")

    def test_refusals_name_their_cause(self):
        for line, cause in {
            "--only kill,partiton": '--only does not take "partiton"',
            "--without kil": '--without does not take "kil"',
            "--scenario brige": '--scenario does not take "brige"',
            "--only ,": "at least one fault",
            "--only kill --without kill": "--without kill cannot be combined",
            "--scenario bridge --scenario one-way-link": "can be given once",
            "--replicas 8": "from 1 to 7",
            "--replicas 1 --only partition": "from 2 to 7 for partition",
            "--replicas 7 --only learner": "from 1 to 6 for learner",
            f"--first-seed {2**64 - 2}": "the last seed must be less",
            "--random --first-seed 1": "does not go with --first-seed",
            "--bounds terms=1": "needs --exhaust",
            "--exhaust --seed 1": "--exhaust takes only",
            "--exhaust --bounds term=1": '--bounds does not take "term"',
            "--exhaust --bounds voters": "voters must be from 1 to 5",
            "--exhaust --bounds voters=5": "at most 5 together",
            "--list --seed 1": "no other options",
            "--report absent/run.html": "absent/run.html: No such file",
            "--report same --history ./same": "the same file",
        }.items():
            with self.subTest(line):
                done = self.fuzz(line, check=False)
                self.assertEqual((done.code, done.out), (64, ""))
                self.assertIn(cause, done.err)

    def test_a_seed_overrides_a_campaign_and_says_so(self):
        alone = self.fuzz("--seed 3 --steps 1")
        added = self.fuzz("--first-seed 9 --seeds 5 --seed 3 --steps 1")
        self.assertEqual(added.out.split()[-1], alone.out.split()[-1])
        self.assertIn("--seed overrides", added.err)

    def test_a_random_start_can_be_replayed(self):
        """It compares the verdicts and does not judge them, because nobody has tried this seed."""
        flags = "--seeds 1 --steps 1 --no-shrink"
        first, *_, verdict = self.fuzz(f"--random {flags}", check=False).out.splitlines()
        again = self.fuzz(f"{first.removeprefix('starting at')} {flags}", check=False)
        self.assertEqual(again.out.splitlines()[-1], verdict)

    def test_an_unfinished_search_is_no_success(self):
        done = self.fuzz("--exhaust --bounds states=100", check=False)
        self.assertEqual(done.code, 1)
        self.assertRegex(done.out, r"^bounds: .*states=100\n\d+ states, .*: not finished")

    def test_a_search_says_what_it_covered(self):
        done = self.fuzz("--exhaust --bounds voters=5,learners=0,changes=0,heartbeats=0")
        _, covered, missed, excluded, verdict = done.out.splitlines()
        self.assertEqual((covered, missed), ("covered: nothing", "never reached: a second leader"))
        self.assertRegex(excluded, "^outside the bounds: a committed write, .*a member change$")
        self.assertRegex(verdict, "finished, ok, but never reached a second leader$")
        self.assertIn("needs messages=2", done.err)

    def test_seeds_say_what_they_covered(self):
        *_, covered, missed, _ = self.fuzz("--seed 5 --only pause --replicas 1").out.splitlines()
        self.assertEqual(covered, "covered: a committed write")
        self.assertRegex(missed, "^never reached: a second leader, an overwritten entry, a crash")

    def test_the_planted_bug_never_passes(self):
        for line, code, verdict in [
            ("--exhaust", 129, "lost write: 1/2 was acknowledged to a client"),
            ("--no-shrink", 129, r"lost write: operation \d+ was acknowledged .* power cut"),
            ("--seed 5 --only pause --replicas 2 --no-shrink", 129,
             r"(\d)001 acknowledges entry .* \(member (?:\1)001 is replica \1\)"),
            ("--exhaust --bounds changes=0", 1, "the planted bug cannot happen"),
            ("--seed 5 --only pause --replicas 1", 1, "the planted bug never happened"),
        ]:
            with self.subTest(line):
                done = self.fuzz(f"--plant-bug {line}", check=False)
                self.assertRegex(done.out.splitlines()[-1], verdict)
                self.assertEqual(done.code, code)

    def test_a_history_has_standard_output_for_itself(self):
        done = self.fuzz("--seed 1 --minutes 9 --steps 1 --history -")
        self.assertTrue(json.loads(done.out))
        self.assertIn("1 seeds from 1: ok", done.err)

    def test_a_full_disk_is_an_error(self):
        done = self.fuzz("--seed 1 --steps 1 --history /dev/full", check=False)
        self.assertEqual(done.code, 74)
        self.assertIn("/dev/full", done.err)

    def test_only_a_terminal_shows_progress(self):
        self.assertEqual(self.fuzz("--seeds 2 --steps 1").err, "")
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        with subprocess.Popen([FUZZ, "--seeds", "2", "--steps", "1"], stderr=terminal,
                              stdout=terminal, env={**os.environ, "TERM": "xterm"}):
            os.close(terminal)
            shown = b""
            with contextlib.suppress(OSError):
                while piece := os.read(screen, 4096):
                    shown += piece
        self.assertRegex(shown, rb"(?s)\r0 of 2 seeds.*\r2 of 2 seeds.*\r\x1b\[Kfault ")

    def test_history_reads_only_what_was_written_before(self):
        (self.folder / "history.json").write_text("longer than any history " * 500_000)
        self.fuzz("--seed 5 --only kill --without users --history history.json")
        operations = json.loads((self.folder / "history.json").read_text())["operations"]
        writers = {(part["key"], part["value"]): op for op in operations
                   for part in op["request"].get("success", []) if part["type"] == "put"}
        pairs = [(writers[item["key"], item["value"]], op) for op in operations
                 for item in op.get("response", {}).get("kvs", [])]
        self.assertTrue(pairs)
        for write, read in pairs:
            self.assertTrue(write["call"] < write["applied"] < read["return"], (write, read))


class ReportTests(FuzzTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(chromium())

    def open(self):
        page, seen = new_page(self.browser), []
        self.addCleanup(page.close)
        page.on("pageerror", lambda error: seen.append(error.stack))
        page.on("request", lambda request: seen.append(request.url))
        self.addCleanup(self.assertEqual, seen, [self.report.as_uri()])
        page.goto(self.report.as_uri())
        return page

    def test_clean_seed(self):
        flags = "--scenario isolated-leader --only kill --replicas 3"
        recorded = self.record(flags)
        page = self.open()
        capture(page, "raft-fuzz")
        self.assertEqual(page.inner_text("#verdict"), "Passed")
        self.assertEqual(page.inner_text("#command"), f"raft-fuzz --seed 5 {flags}")
        self.assertFalse(page.is_visible("#violation"))
        page.get_by_role("button", name="Whole run").click()
        for kind, text in [("leader", r"Replica \d: leader, term \d"),
                           ("members", "Committed: voters 1 2 3,"),
                           ("down", r"Replica \d: down"),
                           ("partition", r"Partition: (1 \| 2 3|1 3 \| 2|1 2 \| 3),")]:
            self.assertRegex(page.locator(f"#chart .{kind} title").first.text_content(), text)
        bars = page.locator("#chart .operation")
        self.assertEqual(bars.count(), len(recorded["operations"]))
        page.locator("#chart .phase").last.click()
        self.assertIn("healed", page.inner_text("#details"))

        box = page.locator("#chart").bounding_box()
        page.mouse.move(box["x"] + 200, box["y"] + 5)
        page.mouse.down()
        page.mouse.move(box["x"] + 400, box["y"] + 5)
        page.mouse.up()
        self.assertLess(bars.count(), len(recorded["operations"]))
        page.get_by_role("button", name="Faults").click()
        page.locator("#operations button").first.click()
        self.assertIn("Operation 0: client", page.inner_text("#details"))
        page.set_viewport_size({"width": 390, "height": 844})
        self.assertLessEqual(page.evaluate("document.documentElement.scrollWidth"), 390)

    def test_the_path_of_a_search(self):
        done = self.fuzz("--exhaust --bounds changes=0,entries=1,stalls=1 --plant-bug "
                         "--report run.html", check=False)
        self.assertEqual(done.code, 129)
        page = self.open()
        capture(page, "raft-fuzz-path")
        self.assertEqual(page.inner_text("#violation h2"), "Correctness violation at step 3")
        self.assertIn("member 1 proposes a write", page.inner_text("#events"))
        self.assertIn("1\tleader, term 1\t1/2\t1\t1\tvoters 1 2 3, learners 4",
                      page.inner_text("#replicas"))
        page.locator("#chart").click(position={"x": 80, "y": 5})
        self.assertIn("1\tleader, term 1\t1/1\t", page.inner_text("#replicas"))

    def test_the_picture_of_a_lost_write(self):
        text = self.fuzz("--exhaust --plant-bug --report run.html", check=False).out
        page = self.open()
        capture(page, "raft-fuzz-lost-write")

        def titles(kind):
            return page.locator(f"#chart .{kind} title").all_text_contents()

        arrivals = re.findall(r"member (\d) gets from (\d) in term \d: (.*?)(?:, and ack|\n)", text)
        self.assertCountEqual(titles("message"), [
            f"Member {sender} to member {receiver}: {body}" for receiver, sender, body in arrivals])
        step, victim = re.search(r"(\d+)\. member (\d) loses power", text).groups()
        self.assertEqual(titles("crash"),
                         [f"Step {step}: member {victim} loses power and restarts without 1/2"])
        self.assertRegex("".join(titles("stalled")), f"^Member {victim}: .* to step {step}$")
        self.assertIn("1/2 acknowledged", page.text_content("#chart"))
        self.assertNotIn("replica", page.inner_text("body").lower())

    def test_violation(self):
        """This build has no bug to find, so the violation is put into a clean seed's page."""
        recorded = self.record("--only kill --replicas 3")
        message = "operation 7: <img src=x> was acknowledged and is not in the log"
        recorded["violation"] = {"kind": "correctness", "message": message}
        self.report.write_text(DATA.sub(lambda _: json.dumps(recorded), self.report.read_text()))
        page = self.open()
        self.assertEqual(page.inner_text("#verdict"), "Correctness violation")
        self.assertEqual(page.inner_text("#violation p"), message)
        self.assertEqual(page.text_content("#chart text.broke"), "violation: operation 7")
        self.assertIn("Operation 7: client", page.text_content("#chart .chosen"))
