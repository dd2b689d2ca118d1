import Basics
import Diagnosis
import Documents
import NetworkFaults
import Testing

struct CallTests {
    private let idle: String = "deployment/web spec.replicas 0; pod/p"

    /// The shop, with a client whose settings name its Service.
    private func view(_ edits: String) throws -> DiagnosisView {
        var view = try Shop(
            """
            service/web spec.clusterIPs [10.96.0.9]; ingress/front
            pod/c spec {nodeName: one, serviceAccountName: robot, \
            containers: [{name: a, args: [web]}]}
            pod/c status {phase: Running, podIP: 10.244.0.7}
            \(condition("pod/c", "Ready", true));\(edits)
            """
        ).view
        view.observations.routes = []
        return view
    }

    private func assess(
        _ edits: String = "", failures: Int64 = 0, open: Int64 = 0, silent: String? = nil
    )
        throws -> [Finding]
    {
        var view = try view(edits)
        var seen: JSON = [
            "attempts": 10, "failures": .integer(failures), "established": .integer(open),
        ]
        if let silent { seen["unanswered"] = [["address": .string(silent), "port": 80]] }
        view.observations.pods["pod/c"] = PodObservation(["connections": seen])
        return findings(view)
    }

    @Test func refusalsCountIfNothingWorksOrANamedServiceIsDown() throws {
        #expect(try assess(failures: 10).map(\.reason) == ["ConnectionsFailing"])
        #expect(try assess(failures: 5).isEmpty)
        #expect(try assess(failures: 10, open: 1).isEmpty)
        let down = try assess(idle, failures: 5, open: 1)
        #expect(down.map(\.message) == ["pod/c in shop keeps failing to connect to service/web"])
        let explained = try assess("service/web spec.selector {app: typo}", failures: 10)
        #expect(explained.map { $0.symptoms.map(\.reason) } == [["ConnectionsFailing"]])
    }

    @Test func silenceShowsThePoliciesOnTheWay() throws {
        let found = try assess(policy(""), open: 1, silent: "10.96.0.9")
        #expect(
            found.first?.evidence.last
                == "networkpolicy/wall restricts the ingress of pod/p, and allows nothing")
        #expect(try assess(open: 1, silent: "192.0.2.1").isEmpty)
    }

    @Test(
        arguments: [
            (
                "{ports: [{port: 80}]}",
                "only port 80, but the connection arrives at port 8080 of the pod"
            ),
            (
                "{from: [{podSelector: {matchLabels: {app: client}}}]}",
                "only other pods: pod/c has app=clinet, not app=client"
            ),
            (
                "{from: [{namespaceSelector: {matchLabels: {name: shop}}}]}",
                "only other namespaces: namespace/shop lacks the label name=shop"
            ),
            ("{ports: [{port: 8080}], from: [{podSelector: {}}]}", nil),
        ] as [(String, String?)])
    func aPolicyIsBlamedOnlyIfItBlocksTheCall(rule: String, allowed: String?) throws {
        let edits = policy(rule) + "; pod/c metadata.labels.app clinet"
        let found = try #require(try assess(edits, silent: "10.96.0.9").first)
        #expect(found.message.hasSuffix("because networkpolicy/wall blocks it") == (allowed != nil))
        guard let allowed else { return }
        #expect(found.evidence.first?.hasSuffix("and allows " + allowed) == true)
        #expect(found.call?.persists(in: try view(edits)) == true)
        #expect(found.call?.persists(in: try view("")) == false)
    }

    @Test func anAddressWithAnotherPortIsNamed() throws {
        let edits = "pod/c spec.containers [{name: a, args: ['http://web:8080/']}]"
        let found = try assess(edits, failures: 5, open: 1)
        #expect(found.map { $0.message.hasSuffix("service/web, which has no port 8080") } == [true])
    }

    @Test func aFailingRouteFollowsFromTheCallsOfItsBackend() throws {
        var view = try view(
            """
            \(policy("")); networkpolicy/wall spec.podSelector.matchLabels {app: web}
            pod/c metadata.labels.app c; ingress/front spec.rules \(rules(to: "c"))
            service/c spec {selector: {app: c}, ports: [{port: 80, protocol: TCP}]}
            """)
        let subjects = [("Ingress", "front"), ("Service", "c")].map {
            NetworkFault.Subject(kind: $0.0, namespace: "shop", name: $0.1)
        }
        view.observations.routes = [
            NetworkFault(.routes, reason: "RouteFailing", subjects: subjects, message: "502")
        ]
        let seen: JSON = ["unanswered": [["address": "10.96.0.9", "port": 80]]]
        view.observations.pods["pod/c"] = PodObservation(["connections": seen])
        #expect(findings(view).flattened.map(\.reason) == ["ConnectionsFailing", "RouteFailing"])
    }

    @Test(arguments: [("http://web/", true), ("web:80", true), ("/web/run", false), ("web", false)])
    func aCrashFollowsFromABrokenServiceThatItCalls(argument: String, follows: Bool) throws {
        let crash = exited(1).replacing("pod/p", with: "pod/c")
        let found = findings(
            try view(
                "\(crash); service/web spec.selector.app typo; "
                    + "pod/c spec.containers [{name: main, args: ['\(argument)']}]"))
        #expect(found.map(\.reason) == (follows ? [] : ["Crashed"]) + ["NoPodsSelected"])
    }

    @Test(
        arguments: [
            ("{API_URL: web}", true), ("{site.conf: 'proxy_pass http://web/'}", true),
            ("{site.conf: '# http://web/'}", false), ("{NAME: web}", false),
        ])
    func anAddressMayComeFromAConfigMap(data: String, follows: Bool) throws {
        let crash = exited(1).replacing("pod/p", with: "pod/c")
        let found = findings(
            try view(
                "\(crash); service/web spec.selector.app typo; configmap/c data \(data); "
                    + "pod/c spec.containers [{name: main, envFrom: [{configMapRef: {name: c}}]}]"))
        #expect(found.map(\.reason) == (follows ? [] : ["Crashed"]) + ["NoPodsSelected"])
    }

    @Test(
        arguments: [
            ("wget: bad address 'wbe'", "it calls wbe, but service/wbe in shop does not exist"),
            ("wbe answered 500", nil), ("wget: bad address 'other'", nil),
            (
                "invalid port 'tcp://10.96.0.9:80'",
                "service/web sets its variable WEB_PORT to tcp://10.96.0.9:…"
            ),
        ] as [(String, String?)])
    func aSuspicionCountsOnlyIfTheLogBearsItOut(line: String, evidence: String?) throws {
        let crash = exited(1).replacing("pod/p", with: "pod/c")
        let edits =
            "\(crash); service/web spec.clusterIP 10.96.0.9; namespace/shop metadata.labels {}; "
            + "pod/c spec.containers [{name: main, args: [wget, 'http://wbe/']}]"
        let found = try #require(findings(try view(edits)).first)
        #expect(found.weighing(log: [line]).evidence.first == evidence ?? found.evidence.first)
    }

    @Test(arguments: [("10.244.0.7", "OLD", 1), ("10.244.0.7", "NEW", 0), ("10.244.0.8", "OLD", 0)])
    func aLookupBelongsToThePodThatHadTheAddress(address: String, birth: String, count: Int) throws
    {
        var view = try view("pod/c metadata.creationTimestamp \(birth)")
        var fault = NetworkFault(
            .lookups, reason: "LookupFailing",
            subjects: [NetworkFault.Subject(kind: "Name", namespace: address, name: "wbe")],
            message: "")
        fault.since = Shop.now.adding(seconds: -30)
        view.observations.lookups = [fault]
        #expect(findings(view).map(\.detail) == Array(repeating: "wbe", count: count))
    }
}
