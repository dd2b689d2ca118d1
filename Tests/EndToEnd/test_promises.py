"""The commands, flags, defaults, routes, ports and declarations of a release stay as they were."""

import hashlib
import pathlib
import unittest

import promises

RECORDS = sorted((pathlib.Path(__file__).parent / "releases").glob("*.txt"))
FROZEN = {"0.3": "40f9d92c24ff391d7d5f7d833cd50d0cef705d2edf30d90822879d25567a7322",
          "0.4": "7cf5c62ca427aed600f105289a6cebcc21c44642243a5256bf83d1ece9331905",
          "0.5": "eff81908580d24facc2731036bbeb7c7dd466a070a47bf5e499f88aa03d54c4b"}
COMMAND_KINDS = {"command", "option", "flag", "positional", "default", "value"}


class PromiseTests(unittest.TestCase):
    maxDiff = None

    def check(self, present, kinds):
        self.assertTrue(RECORDS)
        for record in RECORDS:
            recorded = set(record.read_text().splitlines())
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
