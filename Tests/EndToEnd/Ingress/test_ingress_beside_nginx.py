"""Annotations and client certificates, beside an nginx with the directives that they stand for."""

import base64
import contextlib
import http.client
import http.server
import itertools
import json
import os
import pathlib
import socket
import ssl
import subprocess
import unittest

from certificates import Maker
from cluster import free_ports, run, wait_for
from gateway_objects import gateway, install, listener, route, rule
from ingress_objects import BACKEND_ADDRESS, IngressCluster, ingress, service
from network import Upstream
from test_ingress import Backend

NGINX = os.environ.get("MARTLET_TEST_NGINX")
ROUTER = "traefik.ingress.kubernetes.io/router."
CHALLENGE = "/.well-known/acme-challenge/token"
IDENTITY = {"ssl-client-verify": "$ssl_client_verify", "ssl-client-subject-dn": "$ssl_client_s_dn",
            "ssl-client-issuer-dn": "$ssl_client_i_dn",
            "ssl-client-cert": "$ssl_client_escaped_cert"}


class Doorman(http.server.BaseHTTPRequestHandler):
    """An authentication server. The cookie is its verdict, and `Asked` reports the question."""

    protocol_version = "HTTP/1.1"

    def do_GET(self):
        status = int(self.headers.get("Cookie", 401))
        self.send_response(status)
        names = "X-Original-URL", "X-Original-Method", "Content-Length"
        self.send_header("Asked", json.dumps([self.command, self.path,
                                              *(self.headers[name] for name in names)]))
        names = "X-Forwarded-Host", "X-Forwarded-Method", "Group", "Dropped"
        self.send_header("Extra", json.dumps([self.headers.get_all(name) for name in names]))
        if status == 200:
            self.send_header("Remote-User", "ada")
        self.send_header("WWW-Authenticate", "Bearer")
        self.send_header("Set-Cookie", "session=renewed")
        self.send_header("Content-Length", 0)
        self.end_headers()

    def log_message(self, *_):
        pass


def annotated(name, backend="web", paths=("/",), **annotations):
    item = ingress(name, backend)
    table = item["spec"]["rules"][0]["http"]
    table["paths"] = [{**table["paths"][0], "path": path, "pathType": "ImplementationSpecific"}
                      for path in paths]
    item["metadata"] = {"name": f"{name}-{backend}", "annotations": {
        key if "/" in key else "nginx.ingress.kubernetes.io/" + key.replace("_", "-"): value
        for key, value in annotations.items()}}
    return item


def client_tls(pair=None, version=ssl.TLSVersion.TLSv1_3):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.maximum_version = version
    if pair:
        context.load_cert_chain(*pair)
    return context


def ask(port, host, path="/", body=None, tls=None, sessions=None, **headers):
    """What the client and the backend see of one request. `sessions` keeps one to resume."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, 30)) as client:
        client.connect()
        if tls:
            client.sock = tls.wrap_socket(client.sock, server_hostname=host,
                                          session=sessions[-1] if sessions else None)
        client.request("POST" if body else "GET", path, body, {"Host": host, **headers})
        response = client.getresponse()
        text = response.read()
        if sessions is not None:
            sessions.append(client.sock.session)
    seen = {"status": response.status, "location": response.getheader("location"),
            "cookie": response.getheader("set-cookie")}
    if response.status == 401:
        seen["challenge"] = response.getheader("www-authenticate")
    if response.status == 200 and body:
        seen["is echoed"] = text == body
    elif response.status == 200:
        names = "path", "port", "host", "remote-user", "remote_user", "asked", "extra", *IDENTITY
        seen |= {name: value for name, value in json.loads(text).items() if name in names}
    return seen


@unittest.skipUnless(NGINX, "needs nginx; run `source tools/clients`")
class BesideNginx(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = IngressCluster()
        cls.addClassCleanup(cls.cluster.close)
        office = Upstream(host=int(BACKEND_ADDRESS.split(".")[-1]))
        cls.addClassCleanup(office.close)
        cls.cluster.flags += ["--dns-upstream", "corp.test=" + office.address]
        cls.cluster.up()
        cls.port, cls.maker = cls.cluster.http_port, Maker(cls.cluster.directory + "/made")
        cls.site = cls.maker.authority("site")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*cls.site)
        cls.web, cls.doorman, cls.secure = backends = Backend(), Backend(), Backend(context)
        cls.doorman.RequestHandlerClass = Doorman
        for backend in backends:
            cls.addClassCleanup(backend.kill)
        cls.cluster.kubectl("create", "namespace", "other")
        foreign = service("doorman", [cls.doorman.port]) + service("secure", [cls.secure.port])
        for item in foreign:
            item["metadata"]["namespace"] = "other"
        cls.cluster.apply(*foreign, *service("web", [cls.web.port]),
                          *service("doorman", [cls.doorman.port]),
                          *service("secure", [cls.secure.port]))
        cls.forward = (f"proxy_pass http://{BACKEND_ADDRESS}:{cls.web.port};"
                       "proxy_set_header Host $http_host;")

    def serve(self, *items):
        """The Ingresses of a namespace take effect in order."""
        name = items[0]["metadata"]["name"] + "-last"
        self.cluster.apply(*items, ingress(name, "web"))
        wait_for("the routes", lambda: ask(self.port, name + ".test")["status"] == 200)

    def start_nginx(self, servers, options=""):
        self.oracle = free_ports(1)
        folders = "".join(f"{kind}_temp_path temporary;"
                          for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        blocks = "".join(f"server {{ listen 127.0.0.1:{self.oracle} {options};"
                         f"server_name {name}.test; {text} }}" for name, text in servers.items())
        file = self.maker.write(
            "nginx.conf", "daemon off; master_process off; user root; pid nginx.pid; events {}"
            f"error_log stderr emerg; http {{ access_log off; {folders} {blocks} }}")
        process = subprocess.Popen([NGINX, "-p", self.maker.folder, "-c", file])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.oracle)) == 0
        wait_for("nginx", listens)

    def compare(self, *request, **headers):
        seen = ask(self.port, *request, **headers)
        self.assertEqual(seen, ask(self.oracle, *request, **headers), (request[:2], headers))
        return seen["status"]

    def test_forward_authentication(self):
        direct = f"http://{BACKEND_ADDRESS}:{self.doorman.port}"
        page = "https://sso.test/?rm=$request_method&rd=$scheme://$http_host$request_uri"
        servers = {"direct": direct, "named": "http://doorman.other.svc.cluster.local",
                   "same": "https://$host", "sibling": "https://same.test", "page": direct,
                   "short": "http://doorman.other"}
        self.serve(annotated("same", "doorman", ["/check"], force_ssl_redirect="true"), *(
            annotated(name, auth_url=url + "/check?group=staff",
                      auth_response_headers="Remote-User, Asked",
                      **({"auth_signin": page} if name == "page" else {}))
            for name, url in servers.items()))
        guard = f"""
            location = /_ask {{ internal; proxy_pass {direct}/check?group=staff;
                proxy_pass_request_body off; proxy_set_header Content-Length "";
                proxy_set_header X-Original-URL $scheme://$http_host$request_uri;
                proxy_set_header X-Original-Method $request_method; }}
            location @page {{ add_header Set-Cookie $renewed; return 302 {page}; }}
            location / {{ auth_request /_ask; {self.forward}
                auth_request_set $renewed $upstream_http_set_cookie; add_header Set-Cookie $renewed;
                auth_request_set $asked $upstream_http_asked; proxy_set_header Asked $asked;
                auth_request_set $who $upstream_http_remote_user;
                proxy_set_header Remote-User $who; }}"""
        self.start_nginx(dict.fromkeys(servers, guard)
                         | {"page": "error_page 401 = @page;" + guard})
        forged = {"Remote-User": "root", "Remote_User": "root", "X-Original-URL": "http://open/"}
        for name in servers:
            for body in None, bytes(20_000):
                statuses = [self.compare(name + ".test", "/a%20b?c=d", body, Cookie=code, **forged)
                            for code in (200, 202, 401, 403, 302, 503)]
                self.assertEqual(statuses,
                                 [200, 200, 302 if name == "page" else 401, 403, 500, 500])
            self.assertEqual(self.compare(name + ".test", "/", bytes(900_000), Cookie=200), 200)

    def passwords(self, name):
        users = self.maker.write("auth", "ada:" + run(["openssl", "passwd", "-apr1", "x"]).out)
        self.cluster.kubectl("create", "secret", "generic", name, "--from-file", users)
        return users

    def asking(self, snippet=""):
        return f"""location = /_ask {{ internal; {snippet}
            proxy_pass http://{BACKEND_ADDRESS}:{self.doorman.port}/; }}"""

    def test_snippets_that_set_headers(self):
        snippets = {"authentik": "proxy_set_header X-Forwarded-Host $http_host;\n",
                    "more": """# The server's policy needs these.
                        proxy_set_header X-Forwarded-Host $host; proxy_set_header Dropped "";
                        proxy_set_header X-Forwarded-Method $request_method;
                        proxy_set_header Group 'staff; at $host';"""}
        self.serve(*(annotated(name, auth_url="http://doorman.other:80/", auth_snippet=text,
                               auth_response_headers="Set-Cookie,Extra")
                     for name, text in snippets.items()))
        self.start_nginx({name: self.asking(text) + f"""location / {{ auth_request /_ask;
            auth_request_set $renewed $upstream_http_set_cookie; add_header Set-Cookie $renewed;
            auth_request_set $extra $upstream_http_extra; proxy_set_header Extra $extra;
            {self.forward} }}""" for name, text in snippets.items()})
        for name, code in itertools.product(snippets, (200, 401)):
            self.assertEqual(
                self.compare(name + ".test:81", Cookie=code, Group="root", Dropped="x"), code)

    def test_satisfy(self):
        users, nothing = self.passwords("any"), ({}, "")
        ranges = [nothing]
        for net in "127.0.0.0/8", "10.0.0.0/8":
            ranges += [({"whitelist_source_range": net}, f"allow {net}; deny all;"),
                       ({"denylist_source_range": net}, f"deny {net};")]
        password = ({"auth_type": "basic", "auth_secret": "any", "auth_realm": "staff"},
                    f"auth_basic staff; auth_basic_user_file {users};")
        server = ({"auth_url": "http://doorman.other/", "auth_response_headers": "Remote-User"},
                  """auth_request /_ask; auth_request_set $who $upstream_http_remote_user;
                  auth_request_set $renewed $upstream_http_set_cookie;
                  add_header Set-Cookie $renewed; proxy_set_header Remote-User $who;""")
        modes = [({"satisfy": mode}, f"satisfy {mode};") for mode in ("any", "all")]
        sites = {f"satisfy{number}": parts for number, parts in enumerate(
            itertools.product(modes, ranges, (nothing, password), (nothing, server)))}
        self.serve(*(annotated(name, **{key: value for given, _ in parts
                                        for key, value in given.items()})
                     for name, parts in sites.items()))
        self.start_nginx({
            name: f"{self.asking()} location / {{ {''.join(text for _, text in parts)}"
                  f"{self.forward} }}" for name, parts in sites.items()})
        logins = [{}] + [{"Authorization": "Basic " + base64.b64encode(pair).decode()}
                         for pair in (b"ada:x", b"ada:wrong")]
        statuses = {self.compare(name + ".test", Cookie=code, **login, **{"Remote-User": "root"})
                    for name in sites for login in logins for code in (200, 401, 403, 503)}
        self.assertEqual(statuses, {200, 401, 403, 500})

    def test_curl_learns_why_its_upload_was_refused(self):
        self.passwords("uploads")
        self.serve(annotated("locked", auth_type="basic", auth_secret="uploads"),
                   annotated("asked", auth_url="http://doorman.other/"),
                   annotated("small", proxy_body_size="1k"),
                   annotated("large", proxy_body_size="8m"))
        self.start_nginx({"large": f"""ssl_certificate {self.site[0]}; client_max_body_size 8m;
            ssl_certificate_key {self.site[1]}; location / {{ {self.forward} }}"""}, "ssl http2")
        curl = ["curl", "-sk", "--http2", "--noproxy", "*", "-o", "/dev/null", "-X", "POST",
                "-w", "%{http_version} %{http_code}"]
        own, big = self.cluster.tls_port, 30_000_000
        cases = [(own, name, size, status) for size in (2_000, 300_000, big)
                 for name, status in (("locked", 401), ("asked", 401), ("small", 413))]
        for port, name, size, status in [*cases, (own, "large", big, 413),
                                         (self.oracle, "large", big, 413)]:
            for way in ["--data-binary", "@-"], ["--upload-file", "-"]:
                with self.subTest(name, nginx=port == self.oracle, way=way[0], size=size):
                    sent = run([*curl, *way, "-H", f"Host: {name}.test",
                                f"https://127.0.0.1:{port}/"], input="x" * size)
                    self.assertEqual(sent.out, f"2 {status}")

    def test_the_sign_in_page_learns_where_to_return(self):
        self.serve(annotated("back", auth_url="http://doorman.other.svc/",
                             auth_signin="https://$host/start"))
        self.assertEqual(ask(self.port, "back.test", "/a?b=c&d")["location"],
                         "https://back.test/start?rd=http://back.test%2Fa%3Fb%3Dc%26d")

    def test_nobody_enters_without_a_usable_authentication_server(self):
        urls = {"gone": "http://gone.other.svc.cluster.local/", "circle": "http://$host/",
                "down": f"http://{BACKEND_ADDRESS}:{free_ports(1)}/"}
        self.start_nginx({"local": "return 200;"})
        urls["local"] = f"http://localhost:{self.oracle}/"
        self.serve(*(annotated(name, auth_url=url) for name, url in urls.items()))
        for name in urls:
            self.assertEqual(ask(self.port, name + ".test", Cookie=200)["status"], 500, name)

    def test_a_server_is_found_by_the_names_that_pods_use(self):
        headless, members = service("set", [1])
        headless["spec"]["clusterIP"] = "None"
        members["endpoints"][0]["hostname"] = "first"
        zone = "set.default.svc.cluster.local"
        names = {"office": "sso.corp.test", "any": zone, "member": "first." + zone,
                 "absent": "second." + zone, "nowhere": "missing.corp.test"}
        self.serve(headless, members, *(
            annotated("by-" + name, auth_url=f"http://{host}:{self.doorman.port}/")
            for name, host in names.items()))
        wait_for("the names", lambda: [200, 200, 200, 500, 500] == [
            ask(self.port, f"by-{name}.test", Cookie=200)["status"] for name in names])

    def test_the_log_suggests_a_policy_when_a_backend_is_silent(self):
        port = free_ports(1)
        drop = f"INPUT -p tcp --dport {port} -j DROP".split()
        run(["iptables", "-I", *drop])
        self.addCleanup(run, ["iptables", "-D", *drop])
        self.serve(*service("mute", [port]), annotated("mute", "mute", proxy_connect_timeout="1"))
        log = pathlib.Path(self.cluster.directory, "network/network.log")
        wait_for("the hint", lambda: ask(self.port, "mute.test")["status"] == 502
                 and "if a NetworkPolicy isolates it" in log.read_text())

    def test_a_default_backend_is_no_authentication_server(self):
        fallback = ingress("fallback", "web",
                           defaultBackend={"service": {"name": "web", "port": {"number": 80}}})
        self.serve(annotated("lost", paths=["/admin"], auth_url="http://$host/check"))
        self.cluster.apply(fallback)
        self.addCleanup(wait_for, "its end", lambda: ask(self.port, "lost.test")["status"] == 404)
        self.addCleanup(self.cluster.kubectl, "delete", "ingress", "fallback")
        wait_for("the default backend", lambda: ask(self.port, "lost.test")["status"] == 200)
        self.assertEqual(ask(self.port, "lost.test", "/admin")["status"], 500)

    def test_redirects_and_the_host_for_the_backend(self):
        new = "https://new.test"
        self.serve(
            annotated("moved", permanent_redirect=new + "$request_uri"),
            annotated("kept", permanent_redirect=new, permanent_redirect_code="308"),
            annotated("away", temporal_redirect=new + "/${host}$is_args$args"),
            annotated("group", paths=["/app/(.*)"], rewrite_target=new + "/$1"),
            annotated("root", paths=["/app"], app_root="/app"),
            annotated("unset", permanent_redirect="", temporal_redirect=""),
            annotated("bare", from_to_www_redirect="true"),
            annotated("vhost", upstream_vhost="$service_name.$namespace.svc:$service_port"))
        servers = {
            "moved": f"return 301 {new}$request_uri;", "kept": f"return 308 {new};",
            "away": f'return 302 "{new}/${{host}}$is_args$args";',
            "group": f"rewrite (?i)^/app/(.*) {new}/$1; return 404;",
            "root": "if ($uri = /) { return 302 $scheme://$http_host/app; }"
                    f"location /app {{ {self.forward} }} location / {{ return 404; }}",
            "unset": f"location / {{ {self.forward} }}",
            "www.bare": "return 308 $scheme://bare.test:81$request_uri;",
            "vhost": f"location / {{ {self.forward.replace('$http_host', 'web.default.svc:80')} }}"}
        self.start_nginx(servers)
        statuses = {self.compare(name + ".test:81", path) for name in servers
                    for path in ("/", "/?a=b", "/app/x", "/app/x%20y?a=%2F", "/other")}
        self.assertEqual(statuses, {200, 301, 302, 308, 404})

    def test_only_the_rule_of_a_challenge_needs_no_password(self):
        users = self.passwords("users")
        self.serve(
            annotated("acme", paths=["/", CHALLENGE], auth_type="basic", auth_secret="users",
                      auth_realm="staff"),
            annotated("acme-sso", paths=["/", CHALLENGE], auth_url="http://doorman.other.svc/",
                      force_ssl_redirect="true"))
        self.start_nginx({"acme": f"location {CHALLENGE} {{ {self.forward} }} location / {{"
                                  f"auth_basic staff; auth_basic_user_file {users}; }}"})
        paths = CHALLENGE, "/", CHALLENGE[:-1], CHALLENGE + "/../../../admin"
        self.assertEqual([self.compare("acme.test", path) for path in paths], [200, 401, 401, 401])
        self.assertEqual([ask(self.port, "acme-sso.test", path)["status"] for path in paths],
                         [200, 308, 308, 308])

    def test_restrictions_of_traefik(self):
        cases = [("tls.options", "default-staff@kubernetescrd", [503, 503]),
                 ("entrypoints", "internal", [503, 503]), ("entrypoints", "web", [200, 404]),
                 ("entrypoints", "websecure", [308, 200]), ("tls", "true", [308, 200]),
                 ("entrypoints", "web, websecure", [200, 200]), ("entrypoints", "", [200, 200]),
                 ("tls", "", [308, 200]), ("pathmatcher", "", [200, 200])]
        self.serve(*(annotated(f"k3s{number}", **{ROUTER + name: value})
                     for number, (name, value, _) in enumerate(cases)))
        ways = (self.port, None), (self.cluster.tls_port, client_tls())
        for number, (name, value, expected) in enumerate(cases):
            statuses = [ask(port, f"k3s{number}.test", tls=tls)["status"] for port, tls in ways]
            self.assertEqual(statuses, expected, (name, value))

    def test_passthrough(self):
        passing = {"backend": "secure", "ssl_passthrough": "true", "backend_protocol": "HTTPS"}
        self.serve(annotated("through", **passing), annotated("ended"),
                   annotated("office", allowlist_source_range="10.0.0.0/8", **passing),
                   annotated("guarded", auth_url="http://doorman.other.svc/", **passing))
        port, pinned = self.cluster.tls_port, client_tls()
        pinned.load_verify_locations(self.site[0])
        pinned.verify_mode = ssl.CERT_REQUIRED
        self.assertTrue(ask(port, "through.test", "/", bytes(900_000), pinned)["is echoed"])
        self.assertEqual(ask(self.port, "through.test")["port"], self.secure.port)
        self.assertRaises(OSError, ask, port, "office.test", tls=client_tls())
        self.assertEqual(ask(port, "guarded.test", tls=client_tls())["status"], 503)
        self.assertEqual([ask(port, "ended.test", tls=client_tls(), Host=host)["status"]
                          for host in ("ended.test", "through.test")], [200, 421])

    def test_external_names(self):
        names = {"outside": (BACKEND_ADDRESS, self.secure.port),
                 "inside": ("secure.other.svc.cluster.local", 80)}
        self.serve(*({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
                      "spec": {"type": "ExternalName", "externalName": target,
                               "ports": [{"port": 80, "targetPort": port, "appProtocol": "https"}]}}
                     for name, (target, port) in names.items()),
                   *(ingress(name, name) for name in names))

        def statuses():
            return [ask(self.port, name + ".test")["status"] for name in names]
        self.assertEqual(statuses(), [503, 503])
        for allowed, expected in ("*.other.svc.cluster.local", [503, 200]), ("*", [200, 200]):
            self.cluster.kubectl("annotate", "--overwrite", "ingressclass", "martlet",
                                 "martlet.io/external-names=" + allowed)
            wait_for(allowed, lambda expected=expected: statuses() == expected)
        self.cluster.kubectl("delete", "--namespace=other", "endpointslice", "secure-0")
        wait_for("the endpoint to go", lambda: statuses() == [200, 503])

    def certificate(self, name, issuer=None, key="P-256", is_ca=False, usage="clientAuth"):
        """Its file also holds the chain of its issuer."""
        pair = self.maker.path(name + ".crt"), self.maker.path(name + ".key")
        kind = ["ec", "-pkeyopt", "ec_paramgen_curve:" + key] if key.startswith("P-") else [key]
        made = run(["openssl", "req", "-x509", "-config", "/dev/null", "-newkey", *kind, "-nodes",
                    "-utf8", "-subj", f"/O=Bär, Inc./CN={name}", "-keyout", pair[1], "-addext",
                    f"basicConstraints=critical,CA:{str(is_ca).upper()}", "-addext",
                    "extendedKeyUsage=" + usage,
                    *(["-CA", issuer[0], "-CAkey", issuer[1]] if issuer else [])])
        chain = pathlib.Path(issuer[0]).read_text() if issuer else ""
        self.maker.write(name + ".crt", made.out + chain)
        return pair

    def check_clients(self, bundle):
        """Returns the ports of a listener that demands a certificate, and of one that asks."""
        install(self.cluster)
        self.cluster.kubectl("create", "configmap", "clients", "--from-file=ca.crt=" + bundle)
        self.cluster.kubectl("create", "secret", "tls", "site", "--cert", self.site[0],
                             "--key", self.site[1])
        port = free_ports(2)
        check = {"caCertificateRefs": [{"kind": "ConfigMap", "name": "clients"}]}
        lenient = {"validation": {**check, "mode": "AllowInsecureFallback"}}
        self.cluster.apply(
            gateway("main", listener("strict", port, "HTTPS", "site"),
                    listener("lenient", port + 1, "HTTPS", "site"),
                    tls={"frontend": {"default": {"validation": check},
                                      "perPort": [{"port": port + 1, "tls": lenient}]}}),
            route("mutual", rule("web")))
        return port, port + 1

    def test_client_certificates(self):
        root, partner = self.certificate("root", is_ca=True), self.certificate("partner")
        middle = self.certificate("middle", root, is_ca=True)
        unknown = self.certificate("unknown", is_ca=True)
        branch = self.certificate("branch", unknown, is_ca=True)
        bundle = self.maker.write("bundle", "".join(
            run(["openssl", "x509", "-in", pair[0]]).out for pair in (root, partner, branch)))
        good = [self.certificate(key, middle, key)
                for key in ("P-256", "P-384", "P-521", "rsa:2048", "ed25519")] + [partner]
        bad = [self.certificate("minted", partner), self.certificate("stranger", unknown),
               self.certificate("server", root, usage="serverAuth"),
               self.maker.expired("expired", root)]
        strict, lenient = self.check_clients(bundle)
        passed = "".join(f"proxy_set_header {name} {value};" for name, value in IDENTITY.items())
        self.start_nginx({"mutual": (
            f"ssl_certificate {self.site[0]}; ssl_certificate_key {self.site[1]};"
            f"ssl_client_certificate {bundle}; ssl_verify_client on; ssl_verify_depth 3;"
            f"location / {{ {self.forward} {passed} }}")}, "ssl")

        def enter(port, tls, sessions=None):
            with contextlib.suppress(OSError):
                seen = ask(port, "mutual.test", tls=tls, sessions=sessions,
                           **dict.fromkeys(IDENTITY, "forged"))
                return seen if seen["status"] == 200 else None

        wait_for("the listeners",
                 lambda: all(enter(port, client_tls(good[0])) for port in (strict, lenient)))
        for pair in good:
            expected = enter(self.oracle, client_tls(pair))
            self.assertEqual(expected["ssl-client-verify"], "SUCCESS")
            for port in strict, lenient:
                for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
                    tls, sessions = client_tls(pair, version), []
                    for _ in range(2):
                        self.assertEqual(enter(port, tls, sessions), expected, (pair, version))
        for pair in None, *bad:
            tls, sessions = client_tls(pair), []
            self.assertEqual([enter(self.oracle, tls), enter(strict, tls)], [None, None], pair)
            for _ in range(2):
                seen = enter(lenient, tls, sessions)
                self.assertRegex(seen.pop("ssl-client-verify"), "^FAILED:" if pair else "^NONE$")
                self.assertFalse(seen.keys() & IDENTITY)
        # Unlike in nginx, a trusted intermediate needs no root.
        self.assertTrue(enter(strict, client_tls(self.certificate("clerk", branch))))
