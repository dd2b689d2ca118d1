import Basics
import Controllers
import Documents
import History
import Identity
import Kinds
import Objects
import Pipeline
import Planning
import Sandbox

/// A simulated cluster that answers plans through the history API.
struct PlannedCluster {
    /// A plan's answer, and the work that it took.
    struct Outcome: Sendable {
        var report: JSON = .null
        var questions: [PlanQuestion] = []
        var commits: Int = 0
    }

    private struct Everybody: Authorizer {
        func allows(_ user: UserInfo, _ request: AccessRequest) -> Bool { true }
    }

    let sandbox: Sandbox
    private let admin = WriteOptions(
        user: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]), fieldManager: "kubectl")

    init(nodes: Int, seed: UInt64 = 1) async throws {
        sandbox = try Sandbox(seed: seed)
        var controllers = ControllerService.Configuration()
        controllers.providesLocalStorage = true
        sandbox.addControllers(controllers)
        sandbox.addScheduler()
        await sandbox.run(milliseconds: 100)
        for number in 1...nodes {
            var profile = NodeProfile(name: "node-\(number)", number: number)
            profile.capacity = NodeProfile.capacity(cpu: "4", memory: "16Gi")
            profile.labels = ["rack": "\(number)"]
            sandbox.addHost(profile)
        }
        await sandbox.run(milliseconds: 900)
    }

    /// Applies the manifests, and lets the cluster act on them.
    func apply(_ manifests: [String]) async throws {
        for json in try Manifests.parse(Bytes(manifests.joined(separator: "\n---\n").utf8)) {
            let (version, name) = (json["apiVersion"]?.stringValue, json["kind"]?.stringValue)
            guard let kind = Kinds.find(apiVersion: version ?? "", kind: name ?? "") else {
                throw APIError.badRequest("unknown kind in \(json)")
            }
            try await sandbox.put(json, kind, as: admin)
            if kind == .namespace { await sandbox.run(milliseconds: 50) }
        }
        await sandbox.run(milliseconds: 3_000)
    }

    /// A plain plan gets a copy of the whole cluster, and runs the agent of every node.
    func plan(_ manifests: [String], _ query: [String: String] = [:], isPlain: Bool = false)
        async throws -> Outcome
    {
        let outcome = Locked(Outcome())
        let start: WallTime = sandbox.clock.wall
        var request = HistoryRequest(
            pipeline: sandbox.pipeline, authorizer: Everybody(), user: admin.user
        ) { query[$0] }
        request.planner = { _, encoded async throws(APIError) in
            let bytes: Bytes = try await encoded()
            var settings = Rehearsal.Settings()
            (settings.start, settings.runsIdleAgents) = (start, isPlain)
            settings.onCommit = { outcome.withLock { $0.commits += 1 } }
            do {
                let question = try PlanQuestion(bytes)
                if isPlain, question.isPartial { return ["needsWholeCopy": 0] }
                outcome.withLock { $0.questions.append(question) }
                return try await Rehearsal(question, settings).run()
            } catch { throw .internalError("\(error)") }
        }
        let report: JSON = try await request.respond(
            method: "POST", path: HistoryRequest.pathPrefix + "plan",
            body: Bytes(manifests.joined(separator: "\n---\n").utf8))
        outcome.withLock { $0.report = report }
        return outcome.withLock { $0 }
    }
}

/// Manifests in YAML's flow style.
enum Sample {
    static func namespace(_ name: String, tier: String = "none") -> String {
        "{apiVersion: v1, kind: Namespace, metadata: {name: \(name), labels: {tier: \(tier)}}}"
    }

    /// `pod` and `container` are further members of those, each followed by a comma.
    static func deployment(
        _ name: String, in namespace: String, replicas: Int, cpu: Int = 100, image: String = "a",
        pod: String = "", container: String = ""
    ) -> String {
        """
        {apiVersion: apps/v1, kind: Deployment, metadata: {name: \(name), namespace: \(namespace)},
         spec: {replicas: \(replicas), selector: {matchLabels: {app: \(name)}}, template: {
          metadata: {labels: {app: \(name)}}, spec: {\(pod) containers: [{\(container) name: main,
           image: \(image), resources: {requests: {cpu: \(cpu)m}}}]}}}}
        """
    }

    static func database(_ name: String, in namespace: String) -> String {
        """
        {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: \(name), namespace: \(namespace)},
         spec: {replicas: 1, selector: {matchLabels: {app: \(name)}}, template: {
          metadata: {labels: {app: \(name)}}, spec: {containers: [{name: main, image: db,
           resources: {requests: {cpu: 300m}}, volumeMounts: [{name: data, mountPath: /data}]}]}},
          volumeClaimTemplates: [{metadata: {name: data},
           spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}
        """
    }

    static func job(in namespace: String) -> String {
        """
        {apiVersion: batch/v1, kind: Job, metadata: {name: once, namespace: \(namespace)},
         spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: job}]}}}}
        """
    }

    static func service(in namespace: String) -> String {
        """
        {apiVersion: v1, kind: Service, metadata: {name: web, namespace: \(namespace)},
         spec: {selector: {app: web}, ports: [{port: 80}]}}
        """
    }

    static func ingress(_ host: String, in namespace: String) -> String {
        """
        {apiVersion: networking.k8s.io/v1, kind: Ingress,
         metadata: {name: web, namespace: \(namespace)}, spec: {rules: [{host: \(host), http: {
          paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]
         }}]}}
        """
    }

    /// A whole namespace with one of each.
    static func application(_ name: String) -> [String] {
        [
            namespace(name), deployment("web", in: name, replicas: 2), database("db", in: name),
            service(in: name), ingress(name + ".test", in: name), job(in: name),
            "{apiVersion: v1, kind: Secret, metadata: {name: key, namespace: \(name)}}",
        ]
    }
}
