"""A cluster stops cleanly whatever its clients do."""

import http.client
import ssl
import unittest

from cluster import Cluster


class Stop(unittest.TestCase):
    def test_idle_tls_clients_do_not_hold_up_the_stop(self):
        cluster = Cluster(replicas=1, nodes=0)
        self.addCleanup(cluster.close)
        cluster.up()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        pki = cluster.directory + "/pki"
        with_certificate = ssl.create_default_context(cafile=pki + "/ca.crt")
        with_certificate.load_cert_chain(pki + "/client.crt", pki + "/client.key")
        for port, tls in ((cluster.api_port, context), (cluster.store_port, with_certificate)):
            client = http.client.HTTPSConnection("127.0.0.1", port, context=tls, timeout=30)
            self.addCleanup(client.close)
            client.request("GET", "/version")
            response = client.getresponse()
            response.read()
            self.assertFalse(response.will_close)
        self.assertEqual(cluster.stop(), 0)
        self.assertNotIn("did not stop in time", (cluster.process.stdout.read() or b"").decode())
