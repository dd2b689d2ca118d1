"""The dashboard on a bad day: failures, their causes, previews and the way back."""

import json
import os
import pathlib
import re
import unittest

from browser import capture, new_page, sign_in_link
from cluster import run, wait_for
from pods import IDLE, LISTENING, container, pod, resource
from test_dashboard import MARKUP, DashboardTools

GATEWAY = "gateway.networking.k8s.io"
# What sticks out to the right, apart from the contents of something that scrolls or clips.
OVERFLOWING = """() => [...document.querySelectorAll('main, .topbar, .timebar, dialog, .content')]
    .filter(one => one.scrollWidth > one.clientWidth + 1
        || one.getBoundingClientRect().right > innerWidth)
    .map(one => one.tagName + one.className)"""
# The badges that a phone would cut off.
HIDDEN_BADGES = """() => [...document.querySelectorAll('h1 .badge, td > .badge')]
    .filter(one => one.getBoundingClientRect().right > innerWidth).map(one => one.textContent)"""
HELM = os.environ.get("MARTLET_TEST_HELM", "helm")


def deployment(name, *containers, replicas=1, **spec):
    labels = {"app": name}
    template = {"metadata": {"labels": labels},
                "spec": {"terminationGracePeriodSeconds": 1, "containers": containers, **spec}}
    return resource("Deployment", name, apiVersion="apps/v1", spec={
        "replicas": replicas, "selector": {"matchLabels": labels}, "template": template})


class Daily(DashboardTools, unittest.TestCase):
    def start(self, namespace, *objects):
        self.kubectl("create ns", namespace)
        self.addCleanup(self.kubectl, "delete ns --wait=false", namespace)
        if objects:
            self.kubectl("create -f - -n", namespace, input="".join(map(json.dumps, objects)))

    def look(self, name):
        """Checks that the page fits a phone, and shows every status there."""
        capture(self.page, name)
        size = self.page.viewport_size
        self.page.set_viewport_size({"width": 390, "height": 844})
        overflowing = self.page.evaluate(OVERFLOWING) + self.page.evaluate(HIDDEN_BADGES)
        self.page.set_viewport_size(size)
        self.assertEqual(overflowing, [], name)

    def failing(self, name):
        return f".problems tr:has(td:first-child:has-text('{name}'))"

    def test_broken_routes_are_failures_and_link_to_their_cause(self):
        self.start("shop", deployment("web", container(LISTENING)))
        self.kubectl("-n shop expose deploy/web --port=80")
        self.kubectl("-n shop create ingress site --rule=site.test/*=web:80")
        self.go("/?ns=shop")
        self.see("Healthy", "h1")
        self.kubectl("-n shop create ingress absent --rule=a.test/*=gone:80")
        self.kubectl("-n shop create ingress port --rule=b.test/*=web:81")
        self.see("gone, which does not exist", self.failing("Ingress absent"))
        self.see("has no TCP port 81", self.failing("Ingress port"))
        self.kubectl("-n shop delete ingress absent port")
        self.kubectl("-n shop set selector svc/web app=typo")
        for text in ("selects no pod", "app=typo", "kubectl set selector by kubernetes-admin"):
            self.see(text, self.failing("Service web"))
        self.see("1 problem", "h1")
        self.look("overview")
        self.click("site", self.failing("Service web"), "link")
        self.see("Ingress site sends requests to service/web", "main .notice")
        self.expect(self.page.locator(".hop .badge.bad")).to_have_text(["Failing"] * 2)
        self.look("ingress")
        self.click("kubectl set selector", role="link")
        self.click("Show the latest", role="link")
        latest = ".timeline li:first-child"
        for text in ("kubectl set selector", "kubernetes-admin", "spec.selector.app"):
            self.see(text, latest)
        self.look("changes")
        self.click("Undo", latest)
        self.see("by kubernetes-admin on Service web in shop?", "dialog h2")
        self.see("spec.selector.app: web", "dialog ins")
        self.look("undo")
        self.confirm("Undo")
        self.see("martlet undo", latest)
        self.go("/?ns=shop")
        self.see("Healthy", "h1")

    def test_the_last_lines_of_a_crash_stay_text(self):
        self.start("words", deployment("web", container(
            "for try in 1 2 3; do echo try $try; echo '<b>no key</b>'; done; exit 1")))
        self.go("/?ns=words")
        self.see("try 3 (3 similar lines) <b>no key</b> (3 times)", ".finding pre")
        self.look("last-lines")
        self.click("Logs", ".problems", "link")
        self.see("try 1", ".logs")

    def test_cards_open_and_stay_open(self):
        self.start("cards")
        for name in "one", "two", "three":
            self.kubectl(f"-n cards create ingress {name} --rule={name}.cards.test/*=gone:80")
        self.go("/?ns=cards")
        title = self.failing("Ingress two") + " .opens > summary"
        self.see("Caused by kubectl create ingress", title)
        opened = self.page.locator(".problems tr:has(.finding:visible)")
        self.expect(opened).to_have_count(0)
        self.page.locator(title).press("Enter")
        self.kubectl("-n cards create ingress four --rule=four.cards.test/*=gone:80")
        self.see("Caused by", self.failing("Ingress four"))
        self.expect(opened).to_contain_text(["Ingress two"])
        self.expect(opened).to_have_count(1)
        self.look("cards")

    def test_a_node_begins_with_its_requests(self):
        def asking(cpu, name, script=IDLE, **fields):
            return container(script, name=name, resources={"requests": {"cpu": cpu}}, **fields)
        wait_for("an empty node", lambda: "cpu" not in self.kubectl(
            "get pods -A -o jsonpath={..requests}"))
        self.start("asks", pod("p", asking("100m", "main"), initContainers=[
            asking("50m", "sidecar", restartPolicy="Always"), asking("200m", "setup", "true")]),
            pod("done", asking("300m", "main", "true")))
        self.go("/r/nodes/-/node-1")
        self.see("CPU requested250m of ", ".capacity:first-child")
        self.look("node")

    def test_a_route_of_a_missing_class_is_undone_from_its_finding(self):
        self.start("class", deployment("web", container(LISTENING)))
        for line in ["expose deploy/web --port=80", "create ingress site --rule=c.test/*=web:80",
                     'patch ingress site -p {"spec":{"ingressClassName":"other"}}']:
            self.kubectl("-n class " + line)
        then = json.loads(self.kubectl("get --raw /martlet/v1/revision"))["revision"]
        self.go("/r/deployments.apps/class/web")
        self.see("Failing", ".hop:has-text('c.test')")
        self.go("/?ns=class")
        self.see("ingressclass/other, which does not exist", self.failing("Ingress site"))
        self.click("Undo", self.failing("Ingress site"))
        self.confirm("Undo")
        self.see("Healthy", "h1")
        self.go(f"/?ns=class&at={then}")
        self.see("kubectl patch", self.failing("Ingress site"))
        self.expect(self.page.locator(".problems button")).to_have_count(0)

    def test_a_lost_key_is_foreseen_and_its_replaced_configmap_comes_back(self):
        self.start("key", deployment("web", container(IDLE)))
        for line in ["create cm mode --from-literal=SPEED=a", "set env deploy/web --from=cm/mode",
                     "rollout status deploy/web"]:
            self.kubectl("-n key " + line)
        self.go("/r/configmaps/key/mode/yaml")
        self.replace("SPEED", "PACE")
        self.click("Review changes")
        for text in ("Adds 1 problem", "without the key SPEED"):
            self.see(text, ".plan")
        self.look("foreseen")
        self.confirm("Cancel")
        self.kubectl("-n key delete cm mode")
        self.kubectl("-n key create cm mode --from-literal=PACE=a")
        self.go("/?ns=key")
        self.see("replaced ConfigMap mode", self.failing("Deployment web"))
        self.click("Undo", self.failing("Deployment web"))
        self.confirm("Revert")
        self.see("Healthy", "h1")

    def test_candidates_are_listed_as_text(self):
        self.start("near", resource("ConfigMap", "parent"))
        child = resource("Service", "web", spec={"type": "ExternalName", "externalName": "a.test"})
        child["metadata"]["ownerReferences"] = [{
            "apiVersion": "v1", "kind": "ConfigMap", "name": "parent",
            "uid": self.get("-n near cm parent")["metadata"]["uid"]}]
        self.kubectl("-n near create -f -", input=json.dumps(child))
        self.kubectl("-n near create ingress site --rule=near.test/*=web:80")
        self.kubectl("-n near create role --verb=get --resource=pods", MARKUP)
        self.kubectl("-n near delete cm parent")
        self.go("/?ns=near")
        for text in "Candidates, nearest first", "deleted ConfigMap parent":
            self.expect(self.page.locator(".finding").get_by_text(text)).to_be_visible()
        self.see(f"Role {MARKUP}", ".finding .more:not([open])")
        self.look("candidates")

    def test_a_stuck_rollout_and_the_logs_of_its_workload(self):
        check = container("echo schema of $VERSION; test $VERSION = one", name="schema",
                          env=[{"name": "VERSION", "value": "one"}])
        main = container(IDLE, readinessProbe={"exec": {"command": ["true"]}, "periodSeconds": 2},
                         env=[{"name": "NOTE", "value": MARKUP}, {"name": "KEY", "valueFrom": {
                             "secretKeyRef": {"name": "key", "key": "word"}}}])
        api = deployment("api", main, initContainers=[check])
        api["spec"]["minReadySeconds"] = 3
        self.start("roll", resource("Secret", "key", stringData={"word": "sesame"}), api)
        self.go("/r/deployments.apps/roll/api")
        self.see("1/1 ready", "h1 .badge.good")
        # A pod that has only just started does not count as one that worked.
        self.kubectl("-n roll rollout status deploy/api")
        self.kubectl("-n roll patch deploy api --type=json -p", json.dumps([{
            "op": "replace", "path": "/spec/template/spec/initContainers/0/env/0/value",
            "value": "two"}]))
        self.see("1/1 ready", "h1 .badge.warn")
        self.see("schema, that exited with code 1", "main .notice.warn")
        for text in (MARKUP, "Secret key, key word"):
            self.see(text, ".card:has(> h2:text-is('Environment'))")
        self.assertNotIn("sesame", self.page.content())
        self.see("Readinesstrue0s2s1s3 failures", ".card:has(> h2:text-is('Probes'))")
        self.page.get_by_role("heading", name="Probes").scroll_into_view_if_needed()
        self.look("workload")
        self.go("/r/deployments.apps?ns=roll")
        self.see("1/1", "td .badge.warn")
        self.go("/?ns=roll")
        for text in ("schema, that exited with code 1", "1 of 2", "Probably kubectl patch"):
            self.see(text, self.failing("Deployment api"))
        self.see("1 problem", "h1")
        self.click("kubectl patch", self.failing("Deployment api"), "link")
        self.see("The last changes before")
        self.see("kubectl patch", ".timeline li:first-child")
        self.go("/r/deployments.apps/roll/api/logs")
        self.expect(self.page.locator(".logs div")).to_contain_text(
            ["schema of one", "schema of two"])
        self.see("Logs of 2 pods")
        self.look("logs")

    def helm(self, *arguments):
        env = {**os.environ, "KUBECONFIG": self.cluster.directory + "/kubeconfig",
               "HOME": self.cluster.scratch}
        run([HELM, *arguments], env=env, cwd=self.cluster.scratch)

    def test_a_helm_upgrade_that_crashes(self):
        script = (f"printf '\\033[1;31mfatal\\033[0m: %s\\n' '{MARKUP}'; "
                  f"test $MODE = fast || exit 3; {IDLE}")
        main = container(script, env=[{"name": "MODE", "value": "{{ .Values.mode }}"}],
                         resources={"requests": {"cpu": "100m"}})
        web = deployment("web", main, replicas=2)
        web["spec"] |= {"strategy": {"type": "Recreate"}, "minReadySeconds": 3}
        chart = pathlib.Path(self.cluster.scratch, "chart")
        (chart / "templates").mkdir(parents=True)
        (chart / "Chart.yaml").write_text(json.dumps(
            {"apiVersion": "v2", "name": "shop", "version": "1.2.0", "appVersion": MARKUP}))
        (chart / "templates/web.yaml").write_text(json.dumps(web))
        self.start("helm")
        self.helm("-n", "helm", "install", "store", "./chart", "--set", "mode=fast")
        for line in ["expose deploy/web --port=80", "autoscale deploy/web --min=2 --max=5",
                     "create ingress site --rule=web.localhost/cart*=web:80"]:
            self.kubectl("-n helm " + line)
        self.kubectl("-n helm rollout status deploy/web")
        self.helm("-n", "helm", "upgrade", "store", "./chart", "--set", "mode=sesame")

        self.go("/?ns=helm")
        self.expect(self.page.locator(".problems .prose")).to_have_text([re.compile(
            "^Deployment web has a container, main, that exited with code 3.*2 of 2.*"
            "Service web has no ready pod.*Ingress site.*Probably helm upgrade store.*Undo$")])
        self.look("failures")
        self.click("web", ".problems", "link")
        for text in ("0 of 2 ready", main["image"], "2 to 5 pods"):
            self.see(text, ".facts")
        self.see(f"fatal: {MARKUP}", ".tail")
        self.look("crashing-workload")
        port = self.get("-n helm ingress site")["status"]["loadBalancer"]["ingress"][0]["ports"][0]
        url = f"http://web.localhost:{port['port']}/"
        self.expect(self.page.locator(".path a[target]")).to_have_attribute("href", url + "cart")
        self.page.locator("h2 a[href*='/pods/']").first.click()
        self.see("Pod in helm", ".heading")
        self.see(f"fatal: {MARKUP}", ".tail")
        self.look("crashing-pod")
        self.click("Whole log", role="link")
        self.fill("Search the log", "al: <img")
        self.expect(self.page.locator(".logs mark")).to_have_text(["al", ": <img"])
        self.expect(self.page.locator(".logs .bold")).to_have_css("color", "rgb(255, 123, 133)")
        self.look("colours")
        self.click("Ingresses", "aside", "link")
        self.expect(self.page.locator("td a[target]")).to_have_attribute("href", url)
        self.look("ingresses")

        self.kubectl("-n helm create secret generic sh.helm.release.v1.odd.v1")
        self.kubectl("-n helm label secret sh.helm.release.v1.odd.v1 owner=helm name=odd version=1")
        self.click("Helm releases", "aside", "link")
        self.see(f"storeDeployedhelm2shop 1.2.0{MARKUP}", "tr:has-text('store')")
        self.see("Unreadable", "tr:has-text('odd')")
        self.look("releases")
        self.click("store", role="link")
        self.see("Deployment web0/2 ready")
        self.see("Revision 1Supersededshop 1.2.0")
        self.assertNotIn("sesame", self.page.content())
        self.page.get_by_text("Values", exact=True).click()
        self.see("mode: sesame")
        self.look("release")
        self.click("Changes and undo", role="link")
        upgrade = ".timeline li:has-text('helm upgrade')"
        self.see("env[0].value: fast", upgrade + " del")
        self.see("env[0].value: sesame", upgrade + " ins")
        self.look("values")
        self.click("HorizontalPodAutoscalers", "aside", "link")
        self.see("Deployment/web")
        self.click("Time travel", ".topbar")
        self.page.locator(".marks a:has-text('Before kubectl autoscale')").press("Enter")
        self.see("No HorizontalPodAutoscalers")
        self.expect(self.page.locator(".marks a:has-text('Before helm')")).to_have_count(2)
        self.look("marks")
        for title in ("ClusterRoleBindings", "PersistentVolumes", "NetworkPolicies"):
            self.see(title, "aside")

    def test_an_undo_offers_restarts_and_a_restore_brings_dependents(self):
        main = container(IDLE, envFrom=[{"secretRef": {"name": "key"}}])
        self.start("back", resource("Secret", "key", stringData={"word": "first"}))
        self.kubectl("-n back create cm parent --from-literal=n=1")
        for line in ['cm parent -p {"data":{"n":"2"}}', 'cm parent -p {"data":{"n":"3"}}',
                     'secret key -p {"stringData":{"word":"second"}}']:
            self.kubectl("-n back patch " + line)
        self.kubectl("-n back create -f -", input=json.dumps(deployment("web", main)))
        self.kubectl("-n back rollout status deploy/web")
        [old] = [one["metadata"]["name"] for one in self.get("-n back pods")["items"]]
        self.go("/changes?ns=back")
        self.expect(self.page.locator(".values")).to_have_text([
            f"- data.{key}: {was}+ data.{key}: {new}"
            for key, was, new in [("word", "(hidden)", "(hidden)"), ("n", 2, 3), ("n", 1, 2)]])
        self.go("/r/secrets/back/key/timeline")
        self.click("Undo")
        self.see(f"pod/{old} keeps the values that it read from secret/key", ".findings")
        self.page.get_by_label("Restart 1 pod afterwards").check()
        self.look("restarts")
        self.confirm("Revert")
        self.see("restarted 1 pod", "#toasts")
        wait_for("the pod's end", lambda: old not in self.kubectl("-n back get pods"))

        child = resource("ConfigMap", "child")
        child["metadata"]["ownerReferences"] = [{
            "apiVersion": "v1", "kind": "ConfigMap", "name": "parent", "controller": True,
            "uid": self.get("-n back cm parent")["metadata"]["uid"]}]
        self.kubectl("-n back create -f -", input=json.dumps(child))
        self.kubectl("-n back delete cm parent --cascade=foreground")
        wait_for("the child's end", lambda: "child" not in self.kubectl("-n back get cm"))
        self.go("/deleted?ns=back")
        self.click("Restore", "tr:has-text('parent')")
        self.expect(self.page.locator("dialog summary strong")).to_have_count(2)
        self.see("The check found no problem", ".findings")
        self.look("restore")
        self.confirm("Restore")
        self.get("-n back cm child")

    def test_nodes_of_one_host_count_once(self):
        def node(name, boot):
            return {"metadata": {"name": name}, "usage": {"cpu": "1", "memory": "1Gi"}, "status": {
                "nodeInfo": {"bootID": boot}, "allocatable": {"cpu": "4", "memory": "8Gi"}}}
        nodes = {"metadata": {"resourceVersion": "1"},
                 "items": [node("a", "one"), node("b", "one"), node("c", "two")]}
        pattern = re.compile(r"/(api/v1|metrics.k8s.io/v1beta1)/nodes(?!.*watch=)")
        self.page.route(pattern, lambda route: route.fulfill(json=nodes))
        self.addCleanup(self.page.unroute, pattern)
        # The watch would add the cluster's own node.
        watch = re.compile(r"/api/v1/nodes\?.*watch=")
        self.page.route(watch, lambda route: route.continue_(
            url=route.request.url + "&labelSelector=absent"))
        self.addCleanup(self.page.unroute, watch)
        self.go("/?hosts")
        self.see("2 coresof 8 cores on 2 hosts (25%)", ".chart.cpu")
        self.see("2 GiBof 16 GiB on 2 hosts", ".chart.memory")

    def test_escapes_in_logs_and_hosts_in_links(self):
        def runs(*lines):
            return self.page.evaluate("""async lines => {
                const read = (await import('./core/ansi.js')).colourReader();
                return lines.flatMap(read).map(({ text, pen }) => [text, pen.color ?? null]);
            }""", lines)
        self.assertEqual(
            runs("\x1b[38;5;196ma", "b\x1b[38;2;1;2;3;1mc\x1b[38:2::4:5:6md\x1b[38;5;999me"),
            [["a", "rgb(255,0,0)"], ["b", "rgb(255,0,0)"], ["c", "rgb(1,2,3)"],
             ["d", "rgb(4,5,6)"], ["e", None]])
        self.assertEqual(runs("\x1b]8;;javascript:x\x1b\\a\x1b]0;title\x07\x1b[2K\x1b(Bb\r\x1b["),
                         [["ab", None]])
        many = runs("\x1b[31ma\x1b[32mb" * 1000)
        self.assertEqual((len(many), "".join(text for text, _ in many)), (100, "ab" * 1000))
        ingress = {"spec": {"tls": [{"hosts": ["*.safe.test"]}]}, "status": {"loadBalancer": {
            "ingress": [{"ip": "fd00::1", "ports": [{"port": 80}, {"port": 8443}]}]}}}
        for host, path, url in [
                ("a.safe.test", "/", "https://a.safe.test:8443/"), ("*.safe.test", "/", None),
                ("a.test", "/api(/|$)(.*)", "http://a.test/api"), ("", "/", "http://[fd00::1]/"),
                ("a.test", "//b.test", "http://a.test//b.test"), ("a@b.test", "/", None)]:
            self.assertEqual(self.page.evaluate(
                "async all => (await import('./core/traffic.js')).ingressURL(...all)",
                [ingress, host, path]), url)

    def test_a_pods_log_opens_on_its_failing_init_container(self):
        self.start("init", pod("p", container(IDLE), initContainers=[
            container("true", name="fine"),
            container("echo no such table; exit 2", name="schema")]))
        self.kubectl("-n init wait --for=jsonpath={.status.phase}=Failed pod/p")
        self.go("/r/pods/init/p/logs")
        self.see("no such table", ".logs")

    def test_search_bulk_delete_and_rewind(self):
        self.start("many", *(resource("ConfigMap", f"needle-{n}") for n in range(3)))
        then = json.loads(self.kubectl("get --raw /martlet/v1/revision"))["revision"]
        self.go("/kinds")
        self.click("Search… Ctrl K", ".topbar")
        self.page.keyboard.type("eedle-")
        self.expect(self.page.locator(".results a")).to_have_text(
            [f"needle-{n}ConfigMap in many" for n in range(3)])
        self.look("search")
        self.page.keyboard.press("Enter")
        self.see("needle-0", "h1")
        self.go("/r/configmaps?ns=many&q=needle")
        self.page.get_by_label("Select all on this page").check()
        self.page.get_by_label("Select needle-1").uncheck()
        self.see("2 selected")
        self.look("bulk")
        self.click("Delete")
        self.confirm("Delete")
        self.expect(self.page.locator("td:first-child")).to_have_text(["needle-1"])
        self.kubectl("-n many create cm newer")
        self.go("/changes?ns=many")
        self.expect(self.page.locator("li:has(strong:text-is('dashboard')) a")).to_have_text(
            ["needle-0", "needle-2"])
        self.go("/r/configmaps/many/needle-1/yaml")
        self.click("Rewind namespace")
        self.fill("Back to", "9d")
        self.see("oldest time available", "dialog")
        self.fill("Back to", str(then))
        self.see("configmap/newer is left out: it is newer; Prune removes it", "dialog")
        self.fill("Leave out", "cm/needle-0, cm/needle-2")
        self.see("What differs is not taken back", "dialog")
        self.fill("Leave out", "")
        self.see("2 objects to put back", "dialog")
        self.look("rewind")
        self.page.get_by_label("Remove newer objects").check()
        self.see("1 object will be deleted: configmap/newer", "dialog")
        self.see("1 object to delete and 2 objects to put back", "dialog")
        self.confirm("Rewind")
        self.assertEqual(self.kubectl("-n many get cm -o name").split(), [
            "configmap/kube-root-ca.crt", *(f"configmap/needle-{n}" for n in range(3))])
        self.kubectl("-n many delete cm needle-1")
        self.go(f"/r/configmaps?ns=many&at={then}")
        self.click("Rewind to here", ".timebar")
        self.confirm("Rewind")
        self.get("-n many cm needle-1")

    def test_a_rewind_warns_first_of_the_data_that_stays(self):
        self.start("word", resource("Secret", "db", stringData={"password": "old"}))
        then = self.get("-n word secret db")["metadata"]["resourceVersion"]
        self.kubectl('-n word patch secret db -p {"stringData":{"password":"new"}}')
        self.go(f"/r/secrets?ns=word&at={then}")
        self.click("Rewind to here", ".timebar")
        self.expect(self.page.locator(".consequences > .bad:first-child p")).to_contain_text(
            ["secret/db will get the earlier value of password", "from before that change"])
        self.look("data-warning")
        self.confirm("Rewind")

    def test_usage_in_lists_and_the_previews_of_an_edit_and_a_drain(self):
        self.start("try", deployment("web", container(IDLE)))
        self.kubectl("-n try create pdb web --selector=app=web --min-available=1")
        self.kubectl("-n try expose deploy/web --port=80")
        self.kubectl("-n try rollout status deploy/web")
        self.go("/r/pods?ns=try")
        self.see("CPUMemory", "thead")
        self.see("iB", "tbody")
        self.look("pods")
        self.go("/r/deployments.apps/try/web/yaml")
        self.replace("resources: {}", "resources: {requests: {cpu: 5000}}")
        self.replace("maxUnavailable: 25%", "maxUnavailable: 1")
        self.click("Review changes")
        for text in ("Does not settle", "Pending", "Insufficient cpu", "loses all its ready pods"):
            self.see(text, ".plan")
        self.look("edit")
        self.confirm("Cancel")
        self.go("/r/nodes/-/node-1")
        self.click("Drain")
        self.see("Blocked", ".outcome:has-text('in try')")
        self.look("drain")
        self.confirm("Cancel")
        self.assertNotIn("unschedulable", self.get("node node-1")["spec"])

    def test_gateway_kinds_appear_with_their_definitions(self):
        self.start("gate")
        self.go("/?ns=gate")
        self.expect(self.page.locator("aside")).not_to_contain_text("Gateway API")
        schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        self.kubectl("create -f -", input=json.dumps({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"httproutes.{GATEWAY}",
                         "annotations": {"api-approved.kubernetes.io": "unapproved"}},
            "spec": {"group": GATEWAY, "scope": "Namespaced",
                     "names": {"kind": "HTTPRoute", "plural": "httproutes"},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": schema}}]}}))
        self.see("Gateway APIHTTPRoutes", "aside")
        parent = {"controllerName": "example.com/other", "parentRef": {"name": "other"},
                  "conditions": [{"type": "ResolvedRefs", "status": "False",
                                  "observedGeneration": 1,
                                  "reason": "BackendNotFound", "message": "no Service cart"}]}
        wait_for("the kind", lambda: self.kubectl("-n gate create -f -", input=json.dumps(resource(
            "HTTPRoute", "cart", apiVersion=GATEWAY + "/v1", status={"parents": [parent]}))))
        self.page.reload()
        self.see("no Service cart", self.failing("HTTPRoute cart"))

    def test_buttons_follow_the_rights(self):
        self.start("team", deployment("web", container(IDLE), replicas=0))
        for line in ["sa viewer",
                     "rolebinding view --clusterrole=view --serviceaccount=team:viewer",
                     "role scale --verb=patch --resource=deployments/scale",
                     "rolebinding scale --role=scale --serviceaccount=team:viewer"]:
            self.kubectl("-n team create " + line)
        self.page = new_page(self.browser)
        self.addCleanup(self.page.close)
        token = self.kubectl("-n team create token viewer").strip()
        self.page.goto(sign_in_link(self.cluster, "--token", token))
        self.see("Overview", "h1")
        self.go("/r/deployments.apps/team/web?ns=team")
        refused = self.page.locator("main button[title^='You may not']:disabled")
        self.expect(refused).to_have_text(["Restart", "Roll back", "Edit", "Delete"])
        self.expect(self.page.locator(".heading button:enabled")).to_have_text(["Scale"])
        self.expect(self.page.locator(".topbar .primary")).to_be_hidden()
        self.look("viewer")
        self.click("YAML", role="link")
        self.see("kind: Deployment")
        self.expect(self.page.get_by_text("Review changes")).to_have_count(0)
        self.go("/changes?ns=team")
        self.expect(refused).to_contain_text(["Rewind", "Rewind to before", "Undo"])
        self.expect(self.page.locator(".timeline button:enabled")).to_have_count(0)
