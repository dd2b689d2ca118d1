"""The dashboard on a bad day: failures, their causes, previews and the way back."""

import json
import unittest

from browser import capture, new_page, sign_in_link
from cluster import wait_for
from pods import IDLE, container, pod, resource
from test_dashboard import MARKUP, DashboardTools

GATEWAY = "gateway.networking.k8s.io"
# What sticks out to the right, apart from the contents of something that scrolls or clips.
OVERFLOWING = """() => [...document.querySelectorAll('main, .topbar, .timebar, dialog, .content')]
    .filter(one => one.scrollWidth > one.clientWidth + 1
        || one.getBoundingClientRect().right > innerWidth)
    .map(one => one.tagName + one.className)"""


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
        """Checks that the page fits a phone."""
        capture(self.page, name)
        size = self.page.viewport_size
        self.page.set_viewport_size({"width": 390, "height": 844})
        overflowing = self.page.evaluate(OVERFLOWING)
        self.page.set_viewport_size(size)
        self.assertEqual(overflowing, [], name)

    def failing(self, name):
        return f".problems tr:has(td:first-child:has-text('{name}'))"

    def test_broken_routes_are_failures_and_link_to_their_cause(self):
        self.start("shop", deployment("web", container(IDLE)))
        self.kubectl("-n shop expose deploy/web --port=80")
        self.kubectl("-n shop create ingress site --rule=site.test/*=web:80")
        self.go("/?ns=shop")
        self.see("Healthy", "h1")
        self.kubectl("-n shop create ingress absent --rule=a.test/*=gone:80")
        self.kubectl("-n shop create ingress port --rule=b.test/*=web:81")
        self.see("gone, which does not exist", self.failing("Ingress absent"))
        self.see("has no port 81", self.failing("Ingress port"))
        self.kubectl("-n shop delete ingress absent port")
        self.kubectl("-n shop set selector svc/web app=typo")
        self.see("has no running pod with app=typo", self.failing("Service web"))
        self.see("2 problems", "h1")
        self.look("overview")
        self.click("site", self.failing("Ingress site"), "link")
        self.see("NoBackend", "main .notice")
        self.look("ingress")
        self.click("Changes before this", role="link")
        latest = ".timeline li:first-child"
        for text in ("kubectl set selector", "kubernetes-admin", "spec.selector.app"):
            self.see(text, latest)
        self.look("changes")
        self.click("Undo", latest)
        self.see("spec.selector.app: web", "dialog ins")
        self.look("undo")
        self.confirm("Undo")
        self.see("martlet undo", latest)
        self.go("/?ns=shop")
        self.see("Healthy", "h1")

    def test_a_stuck_rollout_and_the_logs_of_its_workload(self):
        check = container("echo schema of $VERSION; test $VERSION = one", name="schema",
                          env=[{"name": "VERSION", "value": "one"}])
        main = container(IDLE, readinessProbe={"exec": {"command": ["true"]}, "periodSeconds": 2},
                         env=[{"name": "NOTE", "value": MARKUP}, {"name": "KEY", "valueFrom": {
                             "secretKeyRef": {"name": "key", "key": "word"}}}])
        self.start("roll", resource("Secret", "key", stringData={"word": "sesame"}),
                   deployment("api", main, initContainers=[check]))
        self.go("/r/deployments.apps/roll/api")
        self.see("1/1 ready", "h1 .badge.good")
        self.kubectl("-n roll patch deploy api --type=json -p", json.dumps([{
            "op": "replace", "path": "/spec/template/spec/initContainers/0/env/0/value",
            "value": "two"}]))
        self.see("1/1 ready", "h1 .badge.warn")
        self.see("RolloutUnfinished", "main .notice")
        for text in (MARKUP, "Secret key, key word"):
            self.see(text, ".card:has(> h2:text-is('Environment'))")
        self.assertNotIn("sesame", self.page.content())
        self.see("Readinesstrue0s2s1s3 failures", ".card:has(> h2:text-is('Probes'))")
        self.page.get_by_role("heading", name="Probes").scroll_into_view_if_needed()
        self.look("workload")
        self.go("/?ns=roll")
        self.see("earlier version", self.failing("Deployment api"))
        self.see("exited with code 1", self.failing("Pod api"))
        self.click("Changes before this", self.failing("Pod api"), "link")
        self.see("The last changes before")
        self.see("kubectl patch", ".timeline li:first-child")
        self.go("/r/deployments.apps/roll/api/logs")
        self.expect(self.page.locator(".logs div")).to_contain_text(
            ["schema of one", "schema of two"])
        self.see("Logs of 2 pods")
        self.look("logs")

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
        self.see("configmap/newer is left out", "dialog")
        self.look("rewind")
        self.page.get_by_label("Remove newer objects").check()
        self.see("3 objects to put back", "dialog")
        self.confirm("Rewind")
        self.assertEqual(self.kubectl("-n many get cm -o name").split(), [
            "configmap/kube-root-ca.crt", *(f"configmap/needle-{n}" for n in range(3))])
        self.kubectl("-n many delete cm needle-1")
        self.go(f"/r/configmaps?ns=many&at={then}")
        self.click("Rewind to here", ".timebar")
        self.confirm("Rewind")
        self.get("-n many cm needle-1")

    def test_usage_in_lists_and_the_previews_of_an_edit_and_a_drain(self):
        self.start("try", deployment("web", container(IDLE)))
        self.kubectl("-n try create pdb web --selector=app=web --min-available=1")
        self.kubectl("-n try rollout status deploy/web")
        self.go("/r/pods?ns=try")
        self.see("CPUMemory", "thead")
        self.see("iB", "tbody")
        self.look("pods")
        self.go("/r/deployments.apps/try/web/yaml")
        self.replace("resources: {}", "resources: {requests: {cpu: 5000}}")
        self.click("Review changes")
        for text in ("Does not settle", "Pending", "Insufficient cpu"):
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
