import Basics
import Documents
import HTTP
import Kinds
import Objects
import Testing

@Suite struct NegotiationTests {
    private typealias C = TestCluster
    private static let protobuf = "application/vnd.kubernetes.protobuf"

    @Test(arguments: [protobuf, "application/yaml"])
    func everyEncodingSaysTheSame(type: String) async throws {
        let cluster = try await TestCluster()
        try await cluster.create(C.deployments, C.deployment("d"))
        for suffix in ["", "/d", "/d/scale", "/missing"] {
            let plain = await cluster.ask("GET", C.deployments + suffix).json
            let answer = await cluster.ask("GET", C.deployments + suffix, accept: type)
            #expect(answer.headers.first("content-type") == type)
            let decoded = try RequestBody.decode(
                contentType: type, answer.body, apiVersion: plain["apiVersion"]?.stringValue ?? "",
                kind: plain["kind"]?.stringValue ?? "")
            #expect(decoded.json == plain)
        }
    }

    @Test func protobufWatchesAreFramed() async throws {
        let cluster = try await TestCluster()
        try await cluster.create(C.configMaps, C.configMap("a"))
        let object = await cluster.ask("GET", C.configMaps + "/a", accept: Self.protobuf)
        let watch = await cluster.ask(
            "GET", C.configMaps + "?watch=1&timeoutSeconds=1", accept: Self.protobuf)
        #expect(watch.headers.first("content-type") == Self.protobuf + ";stream=watch")
        let length: Int = watch.body.prefix(4).reduce(0) { $0 << 8 | Int($1) }
        #expect(length == watch.body.count - 4)
        #expect(watch.body.dropFirst(6).starts(with: "ADDED".utf8))
        #expect(Bytes(watch.body.suffix(object.body.count)) == object.body)
    }

    @Test func queryValues() async throws {
        let cluster = try await TestCluster()
        #expect(
            await cluster.ask("GET", C.pods + "?watch=False&timeoutSeconds=1").json["kind"]
                == "PodList")
        for number in ["\(Int64.max)", "\(Int64.min)", "99999999999999999999", "1e3"] {
            let status: Int = Int64(number) == nil ? 400 : 200
            #expect(await cluster.ask("GET", "\(C.pods)?limit=\(number)").status == status)
            var pod = C.pod("p\(number)")
            pod.set("node", at: "spec", "nodeName")
            try await cluster.create(C.pods, pod)
            #expect(
                await cluster.ask("DELETE", "\(C.pods)/p\(number)?gracePeriodSeconds=\(number)")
                    .status == status)
        }
    }

    @Test func madeUpRequestsAddNoMetricSeries() async throws {
        let cluster = try await TestCluster()
        for index in 0..<20 {
            _ = await cluster.ask("M\(index)", "\(C.pods)/a/say%22\(index)", peer: nil)
        }
        let all =
            #"apiserver_request_total{code="403",group="",resource="",scope="","#
            + #"subresource="",verb="OTHER",version=""} 20"#
        let lines = try await cluster.metrics(showing: all).split(separator: "\n")
        // The requests for the page itself are the only ones with GET.
        let series = lines.filter {
            $0.hasPrefix("apiserver_request_total") && !$0.contains(#"verb="GET""#)
        }
        #expect(series == [all[...]])
    }

    @Test func warningsAreLimited() async throws {
        let cluster = try await TestCluster()
        var body = C.configMap("a")
        for index in 0..<50 { body["\(index)\(String(repeating: "x", count: 1000))"] = 1 }
        let warnings = await cluster.ask("POST", C.configMaps, body).headers.all("warning")
        #expect(warnings.last == "299 - \"34 more warnings are not shown\"")
        #expect(warnings.joined().count < 5000)
    }

    @Test func componentsWithoutALeaderAreUnhealthy() async throws {
        let cluster = try await TestCluster()
        let answer = await cluster.ask("GET", "/api/v1/componentstatuses")
        let states: [JSON]? = answer.json["items"]?.elements.compactMap {
            $0["conditions"]?[0]?["status"]
        }
        #expect(states == ["False", "True", "False"])
        #expect(answer.headers.first("warning")?.contains("deprecated") == true)
    }

    @Test func everyKindIsDescribed() async throws {
        let cluster = try await TestCluster()
        let document = await cluster.ask("GET", "/openapi/v2").json
        let missing = Kinds.builtIn.filter {
            document.path(
                "definitions", "io.k8s." + $0.message.replacing("_", with: "-"), "description")
                == nil
        }
        #expect(missing == [])
        let group = await cluster.ask("GET", "/apis/autoscaling").json
        #expect(
            group["versions"]?.elements.compactMap { $0["version"]?.stringValue } == ["v2", "v1"])
    }
}
