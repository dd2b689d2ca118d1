"""The commands, flags, defaults, routes, ports and declarations of a release stay as they were."""

import hashlib
import json
import pathlib
import sys
import unittest

import output_promises
import promises
from cluster import RELEASES, ROOT

sys.path.append(str(ROOT / "tools"))
from testing import previous_tests

RECORDS = sorted(RELEASES.glob("*.txt"))
FROZEN = {"0.3": "40f9d92c24ff391d7d5f7d833cd50d0cef705d2edf30d90822879d25567a7322",
          "0.4": "7cf5c62ca427aed600f105289a6cebcc21c44642243a5256bf83d1ece9331905",
          "0.5": "eff81908580d24facc2731036bbeb7c7dd466a070a47bf5e499f88aa03d54c4b",
          "0.6": "f753b16707b2e5bd27fd47798d4c1c9558b47bd74f0bbc92170f077fc51a9d80"}
COMMAND_KINDS = {"command", "option", "flag", "positional", "default", "value"}
# Changed on purpose, each with an upgrade step in the changelog.
WITHDRAWN = {"default martlet store recover --bump-revision 0",
             "default martlet store snapshot restore --bump-revision 0"}


class PromiseTests(unittest.TestCase):
    maxDiff = None

    def check(self, present, kinds):
        self.assertTrue(RECORDS)
        for record in RECORDS:
            recorded = set(record.read_text().splitlines()) - WITHDRAWN
            self.assertLessEqual(kinds, {line.split()[0] for line in recorded})
            self.assertEqual(promises.broken(recorded, present, kinds), [], record.stem)

    def test_the_list_of_a_release_never_changes(self):
        self.assertEqual({record.stem: hashlib.sha256(record.read_bytes()).hexdigest()
                          for record in RECORDS}, FROZEN)

    def test_commands_flags_and_defaults(self):
        self.check(promises.commands(with_hidden=True), COMMAND_KINDS)

    def test_routes_and_listening_addresses(self):
        self.check(promises.running(RECORDS[-1].read_text().splitlines()),
                   {"route", "listens"})

    def test_supported_declarations(self):
        self.check(promises.declarations(), {"declares"})

    def test_the_comparison_allows_only_what_old_programs_cannot_notice(self):
        recorded = {"command m up", "option m up --nodes", "required m up --nodes",
                    "listens up tcp 127.0.0.1:6443", "declares L f: func f()"}
        grown = recorded - {"required m up --nodes"} | {
            "flag m up --new", "command m list", "required m list OPERAND", "declares L g: var g"}
        kinds = COMMAND_KINDS | {"listens", "declares"}
        self.assertEqual(promises.broken(recorded, grown, kinds), [])
        changed = {"command m up", "required m up --name", "listens up tcp 0.0.0.0:6443"}
        self.assertEqual(promises.broken(recorded, changed, kinds), [
            "gone: declares L f: func f()",
            "gone: listens up tcp 127.0.0.1:6443", "gone: option m up --nodes",
            "new: listens up tcp 0.0.0.0:6443", "new: required m up --name"])


class OutputTests(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.sample = output_promises.Sample()
        cls.enterClassContext(cls.sample)
        cls.sample.fill()

    def listing(self, command):
        return json.loads(self.sample.martlet(f"{command} -o json"))

    def test_1_fields_columns_and_file_names(self):
        recorded = {line for record in RECORDS[0].parent.glob("*.output")
                    for line in record.read_text().splitlines()}
        self.assertEqual({line.split()[0] for line in recorded}, output_promises.KINDS)
        self.assertEqual(sorted(recorded - self.sample.promises()), [])

    def test_2_documents_have_the_true_values(self):
        cluster = self.sample.cluster
        self.assertIn({"name": None, "state": "running", "runtime": "process", "nodes": 1,
                       "api": f"https://127.0.0.1:{cluster.api_port}",
                       "dataDir": cluster.directory},
                      self.listing("list")["items"])
        [member] = self.listing("store status")["items"]
        self.assertEqual((int(member["member"], 16), member["role"]),
                         (int(cluster.etcdctl("member", "list").out.split(",")[0], 16), "leader"))
        [volume] = self.listing("volume list")["items"]
        self.assertEqual(volume["volume"], cluster.get_json("pvc", "data")["spec"]["volumeName"])
        saved = pathlib.Path(cluster.scratch, "saved.backup")
        [backup] = [one for one in self.listing("backup list")["items"]
                    if one["location"] == str(saved)]
        self.assertEqual((backup["bytes"], backup["claims"]["saved"]), (saved.stat().st_size, 1))

    def test_3_a_document_says_that_it_may_be_incomplete(self):
        self.assertEqual(self.listing("backup list")["warnings"], [])
        self.sample.cluster.stop()
        [warning] = self.listing("backup list")["warnings"]
        self.assertIn("only this host's files", warning)


class PreviousTestsTests(unittest.TestCase):
    OUTPUT = ("FAILED (failures=1)\n  3 s  1 s of CPU  test_a: 4 ok, 1 FAILED\n"
              "FAILED test_a.A.test_b: 'old' not in 'new'\nTraceback\n"
              "4 passed, 1 failed, 0 skipped\n")

    def faults(self, *rows, output=OUTPUT):
        table = "".join(f"\n{test}\t{text}\treworded message\twhy" for test, text in rows)
        return previous_tests.faults(output, {"test_a"}, previous_tests.parse("heading" + table))

    def test_only_the_listed_failure_of_a_test_is_excused(self):
        failure = "test_a.A.test_b: 'old' not in 'new'"
        self.assertEqual(self.faults(("test_a.A.test_b", "'old'"), ("test_z.Z.test", "x")), [])
        self.assertEqual(self.faults(), [failure])
        for row in ("test_a.A.test_b", "timed out"), ("test_a.A.test", "'old'"):
            self.assertEqual(self.faults(row), [failure, f"{row[0]} does not fail as listed"])

    def test_an_unfinished_run_fails(self):
        for output in "", "0 passed, 0 failed, 3 skipped\n", "1 passed, 1 failed, 0 skipped\n":
            self.assertTrue(self.faults(output=output), output)

    def test_every_difference_has_an_allowed_reason(self):
        previous_tests.parse(previous_tests.DIFFERENCES.read_text())
        with self.assertRaisesRegex(ValueError, ":2:"):
            previous_tests.parse("heading\ntest\ttext\tflaky\twhy")
