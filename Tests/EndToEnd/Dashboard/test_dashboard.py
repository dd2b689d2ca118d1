"""`martlet dashboard` and its pages, in headless Chromium."""

import datetime
import json
import os
import shutil
import signal
import unittest
from unittest import mock

from api_client import Client
from browser import capture, chromium, keep_addresses_stable, new_page, playwright, sign_in_link
from cluster import MARTLET, ROOT, Cluster, run, wait_for
from pods import IDLE, container, pod, resource

MARKUP = "<img src=x onerror=alert(1)>"


class DashboardTools:
    """For a TestCase: one cluster, and one page that is signed in."""

    @classmethod
    def setUpClass(cls):
        keep_addresses_stable()
        cls.cluster = Cluster(replicas=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.output = cls.cluster.up()
        cls.origin = f"https://127.0.0.1:{cls.cluster.api_port}"
        cls.browser = cls.enterClassContext(chromium())
        cls.page = new_page(cls.browser)
        cls.expect = playwright().expect
        cls.expect.set_options(timeout=45_000)
        cls.faults = []
        cls.page.on("pageerror", lambda error: cls.faults.append(error.stack))
        cls.page.on("console", lambda message: "Content Security Policy" in message.text
                    and cls.faults.append(message.text))
        cls.page.on("dialog", lambda dialog: dialog.accept())
        cls.link = sign_in_link(cls.cluster)
        cls.page.goto(cls.link)
        cls.page.get_by_role("heading", name="Overview").wait_for()

    def tearDown(self):
        faults, self.faults[:] = self.faults[:], []
        self.assertEqual(faults, [])
        self.assertEqual(self.page.locator("img[src=x]").count(), 0)

    def kubectl(self, line, *more, **options):
        return self.cluster.kubectl(*line.split(), *more, **options).out

    def get(self, line):
        return self.cluster.get_json(*line.split())

    def go(self, path):
        self.page.goto(f"{self.origin}/dashboard/#{path}")

    def see(self, text, within="main"):
        self.expect(self.page.locator(within)).to_contain_text(text)

    def click(self, name, within="main", role="button"):
        self.page.locator(within).get_by_role(role, name=name, exact=True).first.click()

    def fill(self, label, text):
        self.page.get_by_label(label, exact=True).fill(text)

    def confirm(self, name):
        self.click(name, "dialog")
        self.expect(self.page.locator("dialog")).to_have_text([])

    def replace(self, old, new):
        self.page.locator(".CodeMirror").evaluate(
            "({CodeMirror: view}, [a, b]) => view.setValue(view.getValue().replace(a, b))",
            [old, new])


class Dashboard(DashboardTools, unittest.TestCase):
    def test_01_deploy_and_scale(self):
        self.assertIn(f"{self.origin}/dashboard/", self.output)
        self.click("Deploy", ".topbar", "link")
        script = (f"trap exit TERM; echo '{MARKUP}'; "
                  "while :; do echo tick $((i += 1)); sleep 1; done")
        for label, text in {"Name": "web", "Image": "busybox", "Command": script, "Port": "80",
                            "Ingress host": "web.test"}.items():
            self.fill(label, text)
        self.click("Deploy")
        self.see("1/1 ready")
        self.see("web.test/", ".path")
        self.click("Scale")
        self.fill("Replicas", "2")
        self.confirm("Scale")
        self.see("2/2 ready")
        self.see("ScalingReplicaSet")

    def test_02_logs_and_terminal(self):
        self.page.locator(".path a[href*='/pods/']").first.click()
        self.see("Deployment web")
        self.click("Logs", role="link")
        self.see(MARKUP, ".logs")
        self.see(f"tick {self.page.locator('.logs div').count() + 1}", ".logs")
        self.fill("Search the log", "ALERT(")
        self.expect(self.page.locator(".logs div")).to_have_text([MARKUP])
        self.click("Terminal", role="link")
        self.see("Connected")
        self.page.keyboard.type(r"printf '\033[38;2;255;128;0msum%s\033[0m\n' $((40+2))" + "\n")
        self.see("sum42", ".screen")
        capture(self.page, "terminal")

    def test_03_restart_and_roll_back(self):
        self.go("/r/deployments.apps/default/web")
        self.click("Restart")
        self.confirm("Restart")
        wait_for("a second rollout", lambda: len(self.get("rs")["items"]) == 2)
        self.click("Roll back")
        self.see("restartedAt", "dialog")
        self.confirm("Roll back")
        self.assertNotIn("restartedAt", json.dumps(self.get("deploy web")["spec"]))

    def test_edit_conflict_undo_and_time_travel(self):
        self.kubectl("create cm paint --from-literal=colour=red")
        then = datetime.datetime.now(datetime.timezone.utc).strftime("%FT%T.%fZ")
        self.go("/r/configmaps/default/paint/yaml")
        self.replace("kind: ConfigMap", "kind: a: b")
        self.click("Review changes")
        self.see("line 2")
        self.replace("a: b", "ConfigMap")
        self.replace("colour: red", "colour: blue")
        self.click("Review changes")
        self.see("colour: blue", "dialog ins")
        self.kubectl("annotate cm paint", f"note={MARKUP}")
        self.click("Save", "dialog")
        self.see("Conflict", "dialog")
        self.confirm("Cancel")
        self.see("colour: blue", ".editor")
        self.click("Review changes")
        self.see(MARKUP, "dialog")
        self.confirm("Save anyway")
        self.assertEqual(self.get("cm paint")["data"], {"colour": "blue"})

        self.go(f"/r/configmaps/default/paint?at={then}")
        self.see("red", "main pre")
        self.page.get_by_role("slider").press("End")
        self.see("blue", "main pre")
        self.go("/r/configmaps/default/paint?at=2001-01-01T00:00:00Z")
        self.see("oldest time available", ".timebar")
        self.see("did not exist")
        self.click("Back to live", ".timebar", "link")
        self.see(MARKUP)
        self.click("Timeline", role="link")
        self.click("Undo")
        self.confirm("Revert")
        reverted = self.get("cm paint")
        self.assertEqual((reverted["data"], reverted["metadata"]["annotations"]),
                         ({"colour": "red"}, {"note": MARKUP}))

    def test_editor_text_parses_to_the_same_object(self):
        texts = ["no", "0755", "1e3", "", " a", "a: b", "a #b", "a\nb", "a\n\n", "a\n  b\n", "~",
                 "a\n---\nb\n", "\ta\nb", "a\r\nb", "é\u2028\U0001f426", "12:30", "a\n \n\tb"]
        body = {"apiVersion": "v1", "kind": "List1", "metadata": {"name": "a"}, "list": [texts, {}],
                "map": {text: text for text in texts}}
        self.assertEqual(self.page.evaluate("""async object => {
            const body = (await import('./core/yaml.js')).toYAML(object) + '\\n';
            const { call } = await import('./core/api.js');
            return (await call('/martlet/v1/parse', { method: 'POST', body })).items;
        }""", body), [body])

    def test_restore_a_deleted_namespace(self):
        self.go("/deploy/yaml")
        self.replace("", "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n---\n"
                     "apiVersion: v1\nkind: Secret\nmetadata: {name: key, namespace: shop}\n"
                     "stringData: {word: sesame}\n")
        self.click("Review changes")
        self.confirm("Apply")
        self.click("Delete")
        self.confirm("Delete")
        self.see("does not exist now")
        self.click("Recently deleted", "aside", "link")
        self.see("kubernetes-admin", "tr:has-text('shop')")
        self.click("Restore", "tr:has-text('shop')")
        self.confirm("Restore")
        self.go("/r/secrets/shop/key")
        self.see("word")
        self.assertNotIn("sesame", self.page.content())
        self.click("Show values")
        self.see("sesame")

    def test_interrupted_requests_are_repeated(self):
        self.go("/r/namespaces/-/default/yaml")
        self.see("kind: Namespace")
        for path in ("shell.js", "codemirror.js", "v1/parse*"):
            self.page.route("**/" + path, lambda route: route.abort(), times=1)
        self.page.reload(wait_until="commit")
        self.click("Review changes")
        self.see("Nothing has changed", "#toasts")

    def test_lists_are_live_and_linkable(self):
        self.page.locator("main").press("Control+k")
        self.page.keyboard.type("roles")
        self.see("Roles", ".results a:first-child:not(:has-text('Cluster'))")
        self.fill("Go to a page, kind or name", "clusterroles")
        self.page.keyboard.press("Enter")
        self.see("cluster-admin")
        self.page.keyboard.type("/img")
        self.see("No matches")
        for name in (MARKUP, "img"):
            self.kubectl("create clusterrole --verb=get --resource=pods", name)
        names = self.page.locator("td:first-child")
        self.expect(names).to_have_text([MARKUP, "img"])
        self.click("Name")
        self.page.reload()
        self.expect(names).to_have_text(["img", MARKUP])
        self.click(MARKUP, role="link")
        self.see("Rules")

    def test_overview_and_store(self):
        self.kubectl("run crash --image=busybox --command -- sh -c", "echo last words; exit 3")
        self.go("/")
        self.see("exited with code 3")
        self.see("iB", ".chart.memory")
        wait_for("a restart", lambda: self.kubectl("logs crash --previous"))
        self.go("/r/pods/default/crash/logs?previous=true")
        self.see("last words")
        self.go("/store")
        self.see("Leader", "tr:has-text('https://')")
        self.see("ConfigMap")

    def test_reasons_from_events_and_nested_fields(self):
        self.kubectl("create ns tight")
        self.addCleanup(self.kubectl, "delete ns tight --wait=false")
        self.kubectl("-n tight create quota small --hard=pods=1")
        self.kubectl("-n tight create rolebinding look --clusterrole=view --user=ada")
        main = container(IDLE, readinessProbe={"exec": {"command": ["false"]}, "periodSeconds": 1})
        self.kubectl("-n tight create -f -", input=json.dumps(pod("unready", main)))
        labels = {"app": "db"}
        spec = {"selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": [main]}}}
        claim = {"storageClassName": "fast", "accessModes": ["ReadWriteOnce"],
                 "resources": {"requests": {"storage": "1Gi"}}}
        objects = [resource(kind, "db", apiVersion="apps/v1", spec=spec)
                   for kind in ("StatefulSet", "DaemonSet")]
        objects += [resource("PersistentVolumeClaim", f"c{n}", spec=claim) for n in range(8)]
        self.kubectl("-n tight create -f -", input="".join(map(json.dumps, objects)))
        self.kubectl("-n tight create job once --image=busybox")
        self.go("/?ns=tight")
        # A readiness probe gets half a minute before it counts as failing.
        self.expect(self.page.locator("h1")).to_contain_text("12 problems", timeout=120_000)
        self.click("Show more")
        for name, reason in [("StatefulSet db", "exceeded quota"), ("Job once", "exceeded quota"),
                             ("DaemonSet db", "exceeded quota"), ("Claim c7", "storageclass/fast"),
                             ("Pod unready", "probe failed")]:
            self.see(reason, f".card:has-text('Failing now') tr:has-text('{name}')")
        self.go("/r/resourcequotas/tight/small")
        self.see("Usedpods=1")
        self.go("/r/rolebindings.rbac.authorization.k8s.io/tight/look")
        self.click("view", role="link")
        self.see("Rules")

    def test_overview_reports_the_store(self):
        self.page.route("**/dashboard/api/store", lambda route: route.fulfill(json={
            "members": [{"name": "up", "lag": 0}, {"name": "down"}], "alarms": ["NOSPACE"]}))
        self.addCleanup(self.page.unroute, "**/dashboard/api/store")
        self.go("/")
        self.expect(self.page.locator("tr:has(a[href='#/store']) .prose")).to_have_text(
            ["Member down does not respond", "NOSPACE"])

    def test_pages_name_their_cluster(self):
        self.go("/kinds")
        self.see("Cluster data", ".topbar")
        self.expect(self.page).to_have_title("Kinds · data · Martlet")
        self.assertEqual(Client(self.cluster).get("/dashboard/api/cluster"), 401)

    def test_a_failed_check_is_not_shown_as_healthy(self):
        self.go("/?ns=kube-public")
        self.see("Healthy", "h1")
        self.page.route("**/martlet/v1/why*", lambda route: route.fulfill(
            status=500, json={"message": "out of order"}))
        self.addCleanup(self.go, "/")
        self.addCleanup(self.page.unroute, "**/martlet/v1/why*")
        self.see("out of order", ".problems")
        self.expect(self.page.locator("h1")).to_have_text("Overview")

    def test_read_only_user(self):
        for line in ["sa viewer", "cm fixed",
                     "rolebinding viewer --clusterrole=view --serviceaccount=default:viewer"]:
            self.kubectl("create " + line)
        self.page = new_page(self.browser)
        self.addCleanup(self.page.close)
        self.page.goto(self.link)
        self.see("already used")
        self.see(f"The cluster at 127.0.0.1:{self.cluster.api_port}")
        capture(self.page, "sign-in")
        self.fill("Token", self.kubectl("create token viewer").strip())
        self.click("Sign in")
        self.click("ConfigMaps", "aside", "link")
        self.click("fixed", role="link")
        self.expect(self.page.get_by_title("You may not delete configmaps")).to_be_disabled()
        for path, text in [("/r/secrets", "cannot list"), ("/store", "cannot get path")]:
            self.go(path)
            self.see(text)
        with self.page.context.expect_page() as opened:
            self.page.get_by_role("link", name="ConfigMaps").click(modifiers=["Control"])
        self.expect(opened.value.locator("main")).to_contain_text("fixed")
        self.click("Sign out", "aside")
        self.see("Sign in to Martlet")
        self.expect(opened.value.locator("main")).to_contain_text("Sign in to Martlet")

    def test_a_new_tab_takes_an_offer_that_comes_late(self):
        self.go("/r/namespaces")
        self.see("default")
        with self.page.context.expect_page() as opened:
            self.page.evaluate("void window.open('about:blank', '_blank', 'noopener')")
        tab = opened.value
        self.addCleanup(tab.close)
        tab.add_init_script("""const post = BroadcastChannel.prototype.postMessage;
            BroadcastChannel.prototype.postMessage = function (message) {
                window.deliver = () => post.call(this, message);
            };""")
        tab.goto(self.page.url)
        self.expect(tab.locator("main")).to_contain_text("Sign in to Martlet")
        tab.evaluate("deliver()")
        self.expect(tab.locator("main")).to_contain_text("kube-system")

    def test_proxied_pages_cannot_read_the_token(self):
        script = ("<body><script>try { document.write(sessionStorage.token) } "
                  "catch (error) { document.write(error.name) }</script>")
        with open(self.cluster.scratch + "/index.html", "w") as file:
            file.write(script)
        self.kubectl("run site --image=busybox --command -- busybox httpd -f -p 8099 -h",
                     self.cluster.scratch)
        self.addCleanup(self.kubectl, "delete pod site --now --wait=false")
        self.kubectl("create role open --verb=get --resource=pods/proxy")
        self.kubectl("create rolebinding open --role=open --user=system:anonymous")
        path = "/api/v1/namespaces/default/pods/site:8099/proxy/"
        Client(self.cluster).until(path, 200)
        self.page.goto(self.origin + path)
        self.addCleanup(self.go, "/")
        self.see("SecurityError", "body")

    def test_requests_that_are_refused(self):
        client = Client(self.cluster, self.page.evaluate("sessionStorage.token"))
        self.assertEqual(client.get("/api/v1/secrets", {"Origin": self.origin}), 200)
        for headers in [{"Origin": "https://other.test"}, {"Sec-Fetch-Site": "same-site"}]:
            self.assertEqual(client.get("/api/v1/secrets", headers), 403)
            self.assertEqual(client.ask("POST", "/dashboard/api/links", headers=headers)[0], 403)
        anonymous = Client(self.cluster)
        self.assertEqual(anonymous.ask("POST", "/dashboard/api/links")[0], 401)
        self.assertEqual(anonymous.get("/martlet/v1/revision"), 401)
        self.assertEqual(anonymous.get("/dashboard/../docs/performance/store.svg"), 404)
        self.assertEqual(self.page.context.cookies(), [])

    def test_trigger_cordon_and_drain(self):
        self.kubectl("create cronjob tidy --image=busybox --schedule=@yearly -- true")
        self.go("/r/cronjobs.batch/default/tidy")
        self.click("Trigger")
        self.confirm("Trigger")
        self.see("Complete", "h1")
        node = self.get("nodes")["items"][0]["metadata"]["name"]
        self.go(f"/r/nodes/-/{node}")
        self.click("Cordon")
        self.click("Uncordon")
        self.click("Drain")
        self.confirm("Drain")
        self.see("SchedulingDisabled", "h1")
        self.assertEqual(self.get(f"pods --field-selector=spec.nodeName={node}")["items"], [])

    def test_watches_resume_after_the_server_is_killed(self):
        self.go("/r/configmaps")
        self.see("kube-root-ca.crt")
        # While the supervisor is stopped, the server stays down.
        self.cluster.process.send_signal(signal.SIGSTOP)
        try:
            os.kill(self.cluster.pid("replica-1"), signal.SIGKILL)
            self.expect(self.page.locator(".banner")).to_be_visible()
        finally:
            self.cluster.process.send_signal(signal.SIGCONT)
        self.expect(self.page.locator(".banner")).to_be_hidden()
        self.kubectl("create cm afterwards")
        self.see("afterwards")


class Serving(unittest.TestCase):
    def test_files_of_an_installation_and_the_disable_flag(self):
        cluster = Cluster(replicas=1, nodes=0)
        self.addCleanup(cluster.close)
        prefix = cluster.scratch
        run([str(ROOT / "tools/building/packaging/install-dashboard"),
             prefix + "/share/martlet/dashboard"])
        os.mkdir(prefix + "/bin")
        with open(prefix + "/share/martlet/dashboard/vendor/xterm-lib/xterm.js", "a") as file:
            file.write("// the installed copy")
        with mock.patch("cluster.MARTLET", shutil.copy(MARTLET, prefix + "/bin")):
            cluster.up()
        _, script = Client(cluster).ask("GET", "/dashboard/vendor/xterm-modules.js")
        self.assertIn(b"the installed copy", script)
        cluster.stop()
        cluster.flags += ["--disable", "dashboard"]
        self.assertNotIn("/dashboard/", cluster.up())
        with self.assertRaisesRegex(AssertionError, "disabled"):
            sign_in_link(cluster)
