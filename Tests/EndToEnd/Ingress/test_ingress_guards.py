"""Each object around guarded routes is deleted and broken in a seeded order, while a client that
has not signed in keeps asking and the proxy is restarted. MARTLET_TEST_SEED chooses another order.
"""

import concurrent.futures
import contextlib
import copy
import json
import os
import pathlib
import random
import signal
import threading
import unittest

from cluster import MARTLET, is_gone, run, wait_for
from gateway_objects import gateway, install, listener, prefix, route, rule
from ingress_objects import BACKEND_ADDRESS, IngressCluster, ingress, service
from network import Upstream
from test_ingress import Backend
from test_ingress_beside_nginx import Doorman, annotated, ask

SEED = int(os.environ.get("MARTLET_TEST_SEED", "1"))
SIGNED_IN = {"Cookie": 200, "Authorization": "Basic YWRhOng="}


def changed(item, *path, to):
    place = result = copy.deepcopy(item)
    for key in path[:-1]:
        place = place[key]
    place[path[-1]] = to
    return result


def broken(item):
    """The versions of an object that do not work."""
    rules = "spec", "rules", 0
    edits = {
        "Service": [(("spec", "ports"), [{"port": 81}])],
        "EndpointSlice": [(("endpoints",), [])],
        "Secret": [(("stringData", "auth"), "")],
        "IngressClass": [],
        "Ingress": [(("spec", "ingressClassName"), "missing"),
                    (("spec", "ingressClassName"), "uninstalled"),
                    ((*rules, "http", "paths", 0, "backend", "service", "name"), "missing")],
        "Gateway": [(("spec", "listeners", 1, "protocol"), "unknown"),
                    (("spec", "listeners", 1, "name"), "renamed")],
        "HTTPRoute": [((*rules, "matches"), [prefix("/admin(?!_)", "RegularExpression")]),
                      ((*rules, "sessionPersistence"), {})],
    }[item["kind"]]
    if item["kind"] == "Ingress":
        too_long = annotated("long", paths=["/" + "a" * 1024])["spec"]["rules"]
        edits.append((("spec", "rules"), item["spec"]["rules"] + too_long))
    return [changed(item, *path, to=value) for path, value in edits]


def ingress_class(name, controller):
    return {"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass",
            "metadata": {"name": name}, "spec": {"controller": controller}}


class OnePage(Doorman):
    """A site that has only the page /oauth2/auth."""

    def do_GET(self):
        self.headers["Cookie"] = "200" if self.path == "/oauth2/auth" else "404"
        super().do_GET()


class CookieWall(Doorman):
    """A site that redirects every visitor who has no cookie."""

    def do_GET(self):
        status = "200" if self.headers["Cookie"] else "302"
        del self.headers["Cookie"]
        self.headers["Cookie"] = status
        super().do_GET()


class SignInServer(Doorman):
    """An authentication server that has only these paths."""

    PATHS = "/oauth2/auth", "/verify", "/api/verify", "/"

    def do_GET(self):
        if self.path not in self.PATHS:
            del self.headers["Cookie"]
            self.headers["Cookie"] = "404"
        super().do_GET()


class Guards(unittest.TestCase):
    def setUp(self):
        self.cluster = IngressCluster()
        self.addCleanup(self.cluster.close)
        # All names in this domain lead back to the proxy.
        resolver = Upstream(host=int(BACKEND_ADDRESS.split(".")[-1]))
        self.addCleanup(resolver.close)
        self.cluster.flags += ["--dns-upstream", "test=" + resolver.address]
        self.cluster.up()
        self.port, self.steps = self.cluster.http_port, 0
        forward = (f"OUTPUT -t nat -p tcp -d {BACKEND_ADDRESS} --dport 80"
                   f" -j DNAT --to-destination 127.0.0.1:{self.port}").split()
        run(["iptables", "-I", *forward])
        self.addCleanup(run, ["iptables", "-D", *forward])
        self.web, self.doorman = Backend(), Backend()
        self.doorman.RequestHandlerClass = SignInServer
        self.addCleanup(self.web.kill)
        self.addCleanup(self.doorman.kill)
        install(self.cluster)

    def apply(self, *items):
        """Returns once a later change of an Ingress has taken effect."""
        self.steps += 1
        mark = annotated("mark", temporal_redirect=f"http://mark.test/{self.steps}")
        self.cluster.apply(*items, mark)
        wait_for("the routes", lambda: ask(self.port, "mark.test")["location"]
                 == f"http://mark.test/{self.steps}")

    def statuses(self, hosts, path="/admin", **headers):
        return {host: ask(self.port, host, path, **headers)["status"] for host in hosts}

    def wait_for_pins(self, count):
        def pins():
            metadata = self.cluster.get_json("ingressclass", "martlet")["metadata"]
            return [key for key in metadata.get("annotations", {}) if "auth-rule" in key]

        wait_for("the rules to be remembered", lambda: len(pins()) == count)

    def test_a_sibling_site_never_answers_for_the_server(self):
        logins = [annotated("www", "doorman", ["/oauth2"]),
                  route("login", rule("doorman", prefix("/oauth2")), hostnames=[])]
        admin = annotated("admin", auth_url="http://www.test/oauth2/auth")
        self.apply(*service("web", [self.web.port]), *service("doorman", [self.doorman.port]),
                   gateway("main", listener("own", self.port, hostname="routed.test")), *logins,
                   admin, ingress("www", "web"), route("front", rule("web"), hostnames=[]),
                   annotated("staff", auth_url="http://routed.test/oauth2/auth"),
                   ingress("sso", "doorman"),
                   annotated("wiki", auth_url="http://sso.test/api/verify"))

        def seen(**headers):
            hosts = ["admin.test", "staff.test", "wiki.test", "www.test", "routed.test"]
            return list(self.statuses(hosts, **headers).values())

        def advice():
            return {event["involvedObject"]["name"]: event["message"].partition("run: kubectl ")[2]
                    for event in self.cluster.get_json("events")["items"]
                    if "has lost its rule" in event["message"]}

        guarded, closed = [401, 401, 401, 200, 200], [500, 500, 401, 200, 200]
        wait_for("the guards", lambda: seen() == guarded)
        self.wait_for_pins(2)
        self.cluster.kubectl("delete", "ingress/www-doorman", "httproute/login")
        wait_for("closed routes", lambda: seen() == closed)
        wait_for("the events", lambda: advice().keys() == {"admin-web", "staff-web"})
        report = pathlib.Path(self.cluster.directory, "network/report.json")
        wait_for("the faults", lambda: report.read_text().count("has lost its rule") == 2)

        self.cluster.kubectl("delete", "ingress/admin-web")
        self.cluster.stop()
        self.cluster.up()
        self.apply(admin)
        self.assertEqual(seen(), closed)
        self.assertEqual(seen(**SIGNED_IN), [500, 500, 200, 200, 200])

        # One rule comes back, and a new server takes the other one's whole host.
        self.apply(logins[1], *service("new", [self.doorman.port]), ingress("www", "new"))
        wait_for("the restored rule", lambda: seen()[:2] == [500, 401])
        self.cluster.kubectl(*advice()["admin-web"].split())
        wait_for("the new server", lambda: seen()[:3] == guarded[:3])
        wait_for("no faults", lambda: "has lost its rule" not in report.read_text())

    def test_a_site_approves_nobody_before_the_server_has_its_rule(self):
        page = Backend()
        page.RequestHandlerClass = OnePage
        self.addCleanup(page.kill)
        servers = {"admin": "www.test", "looped": "www.test:80", "staff": "routed.test",
                   "wiki": "sso.test", "unsure": "page.test"}
        self.apply(*service("web", [self.web.port]), *service("doorman", [self.doorman.port]),
                   *service("page", [page.port]), ingress("page", "page"), ingress("www", "web"),
                   gateway("main", listener("own", self.port, hostname="routed.test")),
                   route("front", rule("web"), hostnames=[]),
                   ingress("sso", "doorman"),
                   *(annotated(name, auth_url=f"http://{host}/oauth2/auth")
                     for name, host in servers.items()))

        def seen(**headers):
            return list(self.statuses([name + ".test" for name in servers], **headers).values())

        def warnings():
            return {event["involvedObject"]["name"]: event["reason"]
                    for event in self.cluster.get_json("events")["items"]
                    if "rule for all paths" in event["message"]}

        def why():
            return run([MARTLET, "why", "ingress/unsure-web", "--kubeconfig",
                        self.cluster.directory + "/kubeconfig"], check=False).out

        wait_for("the site", lambda: ask(self.port, "routed.test")["status"] == 200)
        self.assertEqual(seen(), [500, 500, 500, 401, 500])
        self.assertEqual(seen(**SIGNED_IN), [500, 500, 500, 200, 500])
        closed = {name + "-web": "BackendNotFound" for name in servers if name != "wiki"}
        wait_for("the events", lambda: warnings() == closed)
        wait_for("the finding", lambda: "is closed by the proxy" in why(), seconds=60)
        self.apply(*(annotated(name, "doorman", ["/oauth2"]) for name in ("www", "page")),
                   route("login", rule("doorman", prefix("/oauth2")), hostnames=[]))
        wait_for("the guards", lambda: seen() == [401] * 5)
        self.assertEqual(seen(**SIGNED_IN), [200] * 5)
        wait_for("no finding", lambda: "is closed by the proxy" not in why(), seconds=60)

    def check_that_customers_stay_out(self, site, **credentials):
        shop = Backend()
        shop.RequestHandlerClass = site
        self.addCleanup(shop.kill)
        self.apply(*service("web", [self.web.port]), *service("shop", [shop.port]),
                   ingress("shop", "shop"), annotated("admin", auth_url="http://shop.test/auth"))
        statuses = set()

        def is_reported():
            # The second request meets the stored verdict.
            for _ in range(2):
                statuses.add(ask(self.port, "admin.test", **credentials)["status"])
            return "cannot be told from an ordinary" in self.cluster.kubectl("get", "events").out

        wait_for("the event", is_reported)
        self.assertEqual(statuses, {500})

    def test_a_site_that_redirects_strangers_is_not_taken_for_a_server(self):
        self.check_that_customers_stay_out(CookieWall, Cookie="lang=en")

    def test_a_site_with_its_own_login_is_not_taken_for_a_server(self):
        # Like a shop, this backend refuses strangers and serves its customers at every path.
        self.check_that_customers_stay_out(Doorman, **SIGNED_IN)

    def test_no_request_gets_through(self):
        chance = random.Random(SEED)
        ways = {"same": {"auth_url": "http://$host/oauth2/auth"},
                "named": {"auth_url": "http://named.test/oauth2/auth"},
                "sibling": {"auth_url": "http://sso.test/verify"},
                "outside": {"auth_url": "http://sso.test:80/verify"},
                "beside": {"auth_url": "http://named.test/oauth2/auth"},
                "beyond": {"auth_url": "http://same.test:80/oauth2/auth"},
                "short": {"auth_url": "http://doorman.default/"},
                "basic": {"auth_type": "basic", "auth_secret": "users", "satisfy": "any",
                          "allowlist_source_range": "10.0.0.0/8"}}
        guards = [changed(annotated(name, "admin", ["/admin"], **way),
                          "spec", "ingressClassName", to="nginx") for name, way in ways.items()]
        guards.append(route(
            "admin", rule("admin", prefix("/admin"), filters=[{"type": "ExternalAuth"}]),
            hostnames=["a.routed.test"], parent={"name": "main", "sectionName": "own"}))
        around = [
            ingress_class("nginx", "martlet.io/ingress"), *service("admin", [self.web.port]),
            *service("doorman", [self.doorman.port]),
            *(changed(annotated(name, "doorman", [path]), "spec", "ingressClassName", to="martlet")
              for name, path in [("sso", "/"), ("same", "/oauth2"), ("named", "/oauth2")]),
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "users"},
             "stringData": {"auth": "ada:" + run(["openssl", "passwd", "-apr1", "x"]).out}},
            gateway("main", listener("all", self.port),
                    listener("own", self.port, hostname="*.routed.test"))]
        # The open rules are those of the same host, a wildcard of another namespace, and a route.
        self.cluster.kubectl("create", "namespace", "other")
        foreign = [changed(ingress("all", "web"), "spec", "rules", 0, "host", to="*.test"),
                   *service("web", [self.web.port])]
        self.apply(*guards, *around, ingress_class("uninstalled", "k8s.io/ingress-nginx"),
                   *service("web", [self.web.port]), ingress("same", "web"),
                   ingress("named", "web"), route("front", rule("web"), hostnames=[]),
                   *(changed(item, "metadata", "namespace", to="other") for item in foreign))
        usable = [name + ".test" for name in ways]
        hosts = [*usable, "a.routed.test"]

        def works():
            return {*self.statuses(usable, **SIGNED_IN).values(),
                    *self.statuses(hosts, "/").values()} == {200}

        def check(seen=None):
            seen = seen or self.statuses(hosts)
            self.assertGreaterEqual(min(seen.values()), 400, (SEED, self.steps, seen))

        def keep_asking():
            while not done.wait(0.05):
                with restarting:
                    check()

        def first_answers():
            with contextlib.suppress(OSError):
                return self.statuses(["beside.test", "beyond.test"])
            return None

        def restart():
            with restarting:
                old = self.cluster.pid("network")
                os.kill(old, signal.SIGKILL)
                wait_for("the end of the network process", lambda: is_gone(old))
                check(wait_for("a new network process", first_answers))

        restarting = threading.Lock()
        wait_for("all sites", works)
        self.wait_for_pins(2)
        faults = [(item, None) for item in around]
        faults += [(item, version) for item in around + guards for version in broken(item)]
        chance.shuffle(faults)
        restarts = chance.sample([fault for fault in faults if fault[0]["metadata"]["name"]
                                  in ("same-doorman", "named-doorman")], 3)
        done, previous = threading.Event(), []
        with concurrent.futures.ThreadPoolExecutor() as threads:
            client = threads.submit(keep_asking)
            try:
                for item, version in faults:
                    if version is None:
                        self.cluster.kubectl("delete", "-f", "-", input=json.dumps(item))
                    self.apply(*(old for old in previous if old is not item),
                               *filter(None, [version]))
                    previous = [item]
                    check()
                    if (item, version) in restarts:
                        restart()
            finally:
                done.set()
            client.result()
        self.apply(*previous)
        wait_for("all sites again", works)
