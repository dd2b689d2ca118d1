"""The rules in examples/alerts.yaml, evaluated by Prometheus's own tool."""

import json
import os
import tempfile
import unittest

from cluster import ROOT, run

PROMTOOL = os.environ.get("MARTLET_TEST_PROMTOOL")
DAY = 86400
# What each of three servers reports for three hours. The test's clock starts at 0.
HEALTHY = {
    'martlet_backup_last_success_timestamp_seconds{target="local",': "0+60x180",
    'martlet_backup_last_success_timestamp_seconds{target="repository",': "0+60x180",
    "martlet_backup_interval_seconds{": "1800x180",
    'martlet_store_alarms{type="NOSPACE",': "0x180",
    'martlet_certificate_expiration_timestamp_seconds{file="pki/ca.crt",': f"{90 * DAY}x180",
    "martlet_store_voters{": "3x180",
    "martlet_store_in_quorum{": "1x180",
}


def case(firing, changes=None, servers="abc", changed="abc"):
    """`changes` replaces, on the servers in `changed`, the series whose name has that part."""
    series = []
    for server in servers:
        for name, values in HEALTHY.items():
            for part, other in (changes or {}).items():
                if part in name and server in changed:
                    values = other
            series.append({"series": f'{name}job="martlet",instance="{server}"}}',
                           "values": values})
    return expectation(series, firing, "150m")


def expectation(series, firing, time):
    samples = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in firing]
    return {"interval": "1m", "input_series": series, "promql_expr_test": [{
        "expr": 'group by (alertname) (ALERTS{alertstate="firing"})', "eval_time": time,
        "exp_samples": samples}]}


def evaluate(tests):
    """Raises unless all expectations hold."""
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump({"rule_files": [f"{ROOT}/examples/alerts.yaml"], "tests": tests}, file)
        file.flush()
        return run([PROMTOOL, "test", "rules", file.name]).out


@unittest.skipUnless(PROMTOOL, "MARTLET_TEST_PROMTOOL names promtool")
class AlertTests(unittest.TestCase):
    def test_each_alert_fires_for_its_fault_alone(self):
        tests = [
            case([]),
            case([], {"repository": "0x180"}, changed="b"),
            case(["MartletBackupIsOld"], {"repository": "0x180"}),
            case(["MartletStoreAlarm"], {"alarms": "1x180"}, changed="b"),
            case(["MartletCertificateExpires"], {"certificate": f"{20 * DAY}x180"}, changed="c"),
            case(["MartletMemberIsDown"], servers="ab"),
            case(["MartletMemberIsDown", "MartletHasNoQuorum"], {"in_quorum": "0x180"}),
            case(["MartletHasNoQuorum"], servers=""),
        ]
        self.assertIn("SUCCESS", evaluate(tests))
