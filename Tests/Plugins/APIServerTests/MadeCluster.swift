import APIServer
import Basics
import Documents
import GatewayKinds
import History
import Identity
import Journal
import Kinds
import Objects
import Store
import TestSupport
import Testing

/// A cluster whose past is written straight into the store: one application in each namespace, and
/// what clients and controllers have done to them. Its clock starts two days ago.
final class MadeCluster {
    typealias Author = JournalEntry.Author
    /// A merge patch in YAML, which creates the object if need be. Nil deletes it.
    typealias Edit = (kind: ResourceKind, namespace: String, name: String, patch: String?)

    /// Lets its user read and write everything, or else only in one namespace.
    private struct Rights: Authorizer {
        let namespace: String?

        func allows(_ user: UserInfo, _ request: AccessRequest) -> Bool {
            namespace == nil || request.namespace == namespace
        }
    }

    static let controller = Author(user: "system:kube-controller", manager: "c", isController: true)

    let store: MeteredStore
    let server: APIServer
    var index: HistoryIndex
    var random: SeededRandom
    private(set) var namespaces: [String] = []
    /// The first revision of each client's commit.
    private(set) var commits: [Int64] = []
    private var objects: [Bytes: JSON] = [:]
    private var time: WallTime = WallTime(seconds: WallTime.now().seconds - 2 * 86_400)
    private var serial: Int = 0

    init(seed: Int) throws {
        store = try MeteredStore()
        server = APIServer(store: store)
        index = HistoryIndex(store)
        random = SeededRandom(seed: UInt64(seed))
    }

    deinit { store.inner.close() }

    var revision: Int64 { store.inner.revision }

    /// The answer to a call such as `why?namespace=n0`, or else its error.
    func ask(
        _ call: String, isNarrow: Bool = true, as tenant: String? = nil,
        memory: MemoryBudget? = nil
    ) async -> JSON {
        let words = call.split { "?&=".contains($0) }.map(String.init)
        let query = Dictionary(
            uniqueKeysWithValues: stride(from: 1, to: words.count, by: 2).map {
                (words[$0], words[$0 + 1])
            })
        var request = HistoryRequest(
            pipeline: server.pipeline, authorizer: Rights(namespace: tenant),
            user: UserInfo(name: "ada", groups: ["system:masters"]), query: { query[$0] })
        (request.index, request.memory) = (isNarrow ? index : nil, memory)
        do {
            return try await request.respond(
                method: ["undo", "rewind"].contains(words[0]) ? "POST" : "GET",
                path: HistoryRequest.pathPrefix + words[0], body: [])
        } catch {
            return ["code": .integer(Int64(error.code)), "error": .string(error.message)]
        }
    }

    // MARK: - Writing

    func client(_ manager: String, user: String = "ada") -> Author {
        var author = Author(user: user, manager: manager, isController: false)
        author.nature = user.hasPrefix("system:") ? .state : .intent
        serial += 1
        if manager == "kubectl" { author.session = .init(name: "\(serial)", command: "kubectl") }
        return author
    }

    func wait(_ seconds: Int) { time = time.adding(seconds: Int64(seconds)) }

    /// One commit. In a patch, `NOW` stands for the time.
    func write(_ author: Author, _ edits: Edit...) async throws {
        var mutations: [CommitRequest.Mutation] = []
        time = WallTime(microseconds: time.microseconds + 1000)
        for (kind, namespace, name, patch) in edits {
            let key = kind.key(namespace: namespace, name: name)
            guard let patch else {
                if objects.removeValue(forKey: key) != nil { mutations.append(.delete(key: key)) }
                continue
            }
            serial += 1
            var new: JSON = ["apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind)]
            new["metadata"] = [
                "name": .string(name), "uid": .string("uid-\(serial)"),
                "creationTimestamp": .string(time.rfc3339),
            ]
            if kind.isNamespaced { new.set(.string(namespace), at: "metadata", "namespace") }
            let text = "{" + patch.replacing("NOW", with: "'\(time.rfc3339)'") + "}"
            let json = MergePatch.apply(try YAML.parse(Bytes(text.utf8)), to: objects[key] ?? new)
            objects[key] = json
            mutations.append(.put(key: key, value: StoredValue.encode(json), lease: 0))
        }
        var entry = JournalEntry(time: time)
        entry.add(mutations, by: author)
        if !author.isController, !mutations.isEmpty { commits.append(revision + 1) }
        _ = try await store.commit(entry.leading(CommitRequest(mutations: mutations)))
    }

    /// Each application has a volume, and ten of them share a node.
    func addApplications(_ count: Int) async throws {
        for _ in 0..<count {
            let (number, author) = (namespaces.count, client("kubectl"))
            let home = "n\(number)"
            namespaces.append(home)
            if number % 10 == 0 { try await report(on: number, [("Ready", "True", "")]) }
            try await write(author, (.namespace, "", home, "status: {phase: Active}"))
            try await write(Self.controller, (.serviceAccount, home, "default", ""))
            try await write(author, (.configMap, home, "settings", "data: {a: b}"))
            try await write(author, (.service, home, "web", Self.service(of: "web")))
            try await write(author, (.ingress, home, "web", Self.ingress(for: home + ".test")))
            try await write(
                author, (.persistentVolumeClaim, home, "data", Self.claim(of: home)))
            try await write(
                Self.controller, (.persistentVolume, "", home, "status: {phase: Bound}"))
            try await write(author, (.deployment, home, "web", deployment()))
            try await replacePod(in: home)
            wait(30)
        }
    }

    func deployment(image: String = "web:1", calling host: String = "web") -> String {
        """
        spec: {replicas: 1, selector: {matchLabels: {app: web}}, template: {metadata: \
        {labels: {app: web}}, spec: {containers: [{name: main, image: '\(image)', \
        env: [{name: DB_HOST, value: '\(host):80'}], envFrom: [{configMapRef: {name: settings}}], \
        volumeMounts: [{name: data, mountPath: /data}]}], \
        volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}}
        """
    }

    /// The controllers and the node give the Deployment a new pod.
    func replacePod(in home: String, crashes: Bool = false) async throws {
        let key = ResourceKind.deployment.key(namespace: home, name: "web")
        guard let web = objects[key], var spec = web.path("spec", "template", "spec") else {
            return
        }
        spec["nodeName"] = .string("node-\((Int(home.dropFirst()) ?? 0) / 10)")
        let owner = """
            {apiVersion: apps/v1, kind: Deployment, name: web, controller: true, \
            uid: \(web.path("metadata", "uid") ?? .null)}
            """
        let crash = """
            {name: main, restartCount: 3, state: {waiting: {reason: CrashLoopBackOff}}, \
            lastState: {terminated: {exitCode: 1, startedAt: NOW, finishedAt: NOW}}}
            """
        let pod = """
            metadata: {labels: {app: web}, ownerReferences: [\(owner)]}, spec: \(spec), \
            status: {phase: Running, containerStatuses: [\(crashes ? crash : "")], conditions: \
            [{type: Ready, status: '\(crashes ? "False" : "True")', lastTransitionTime: NOW}]}
            """
        try await write(Self.controller, (.pod, home, "web-1", nil))
        try await write(
            Self.controller, (.pod, home, "web-1", pod),
            (.deployment, home, "web", "status: {readyReplicas: \(crashes ? 0 : 1)}"))
    }

    private func report(on number: Int, _ all: [(type: String, status: String, text: String)])
        async throws
    {
        let list = all.map {
            "{type: \($0.type), status: '\($0.status)', message: '\($0.text)', "
                + "lastHeartbeatTime: NOW}"
        }
        let status = "status: {conditions: [\(list.joined(separator: ", "))]}"
        try await write(Self.controller, (.node, "", "node-\(number / 10)", status))
    }

    private static func service(of app: String) -> String {
        "spec: {selector: {app: \(app)}, ports: [{port: 80, protocol: TCP}]}"
    }

    private static func ingress(for host: String) -> String {
        """
        spec: {rules: [{host: \(host), http: {paths: [{path: /, pathType: Prefix, \
        backend: {service: {name: web, port: {number: 80}}}}]}}]}
        """
    }

    private static func claim(of home: String) -> String {
        """
        spec: {volumeName: \(home), accessModes: [ReadWriteOnce], \
        resources: {requests: {storage: 1Gi}}}, status: {phase: Bound}
        """
    }

    // MARK: - Random work

    func anyNamespace() -> String { namespaces[random.below(namespaces.count)] }

    /// One command, which may reach into a second namespace, and then a pause.
    func act(withGateways: Bool) async throws {
        let (home, other) = (anyNamespace(), anyNamespace())
        let authors = [
            client("kubectl"), client("kubectl", user: "bob"), client("terraform"),
            client("operator", user: "system:serviceaccount:a:b"),
        ]
        let author = authors[random.below(authors.count)]
        for place in random.chance(1, in: 3) ? [home, other] : [home] {
            if withGateways, random.chance(1, in: 2) {
                try await editRoutes(in: place, by: author)
            } else if random.chance(1, in: 8) {
                try await runHelm(in: place)
            } else {
                try await edit(in: place, by: author)
            }
            wait(random.below(3))
        }
        // Heartbeats have no entry in the journal.
        let lease = ResourceKind.lease.key(namespace: "kube-node-lease", name: "beat")
        for _ in 0..<random.below(100) {
            _ = try await store.commit(
                CommitRequest(mutations: [.put(key: lease + [0x2f], value: [], lease: 0)]))
        }
        wait([1, 20, 200, 1000][random.below(4)])
    }

    private func edit(in home: String, by author: Author) async throws {
        let (other, number) = (anyNamespace(), random.below(namespaces.count))
        switch random.below(17) {
        case 0: try await write(author, (.configMap, home, "settings", nil))
        case 1, 2:
            let text = String(repeating: " ", count: random.below(2) * 300) + "db.\(other):80"
            try await write(author, (.configMap, home, "settings", "data: {url: 'http://\(text)'}"))
        case 3, 4, 5:
            let host = ["web", "web.\(other)", "db", "db.\(other).svc"][random.below(4)]
            let patch = deployment(image: "web:\(serial)", calling: host)
            try await write(author, (.deployment, home, "web", patch))
            try await replacePod(in: home, crashes: random.chance(2, in: 3))
        case 6: try await replacePod(in: home, crashes: true)
        case 7, 8:
            let patch = random.chance(1, in: 3) ? nil : Self.service(of: ["web", "x"][number % 2])
            try await write(author, (.service, home, ["web", "db"][random.below(2)], patch))
        case 9: try await write(author, (.ingress, home, "web", Self.ingress(for: "n0.test")))
        case 10:
            let fault = "\(time.rfc3339) RouteUnusable Ingress/\(home)/web no"
            let states = [
                [("Ready", "False", "")], [("Ready", "True", "")],
                [("Ready", "True", ""), ("IngressRoutesFailing", "True", fault)],
            ]
            try await report(on: number, states[random.below(3)])
        case 11:
            let hook = """
                webhooks: [{name: a.test, rules: [{}], failurePolicy: Ignore, \
                clientConfig: {service: {namespace: \(home), name: web, port: 80}}}]
                """
            try await write(author, (.validatingWebhookConfiguration, "", "guard", hook))
        case 12:
            try await write(author, (.job, home, "migrate", "spec: {parallelism: 1}"))
            try await write(
                random.chance(1, in: 2) ? author : Self.controller, (.job, home, "migrate", nil))
        case 13:
            let program = client("operator", user: "system:serviceaccount:a:b")
            try await write(program, (.secret, home, "made", "type: Opaque"))
            try await write(author, (.secret, home, "made", nil), (.configMap, other, "beside", ""))
        case 14:
            let claim = "spec: {volumeName: \(other)x}, status: {phase: Pending}"
            try await write(author, (.persistentVolumeClaim, home, "data", claim))
        case 15:
            try await write(author, (.deployment, home, "web", nil))
            try await write(Self.controller, (.pod, home, "web-1", nil))
        default:
            try await write(author, (.namespace, "", home, "metadata: {labels: {a: b\(serial)}}"))
        }
    }

    /// The release's record is in another namespace than some of its objects.
    private func runHelm(in home: String) async throws {
        let (author, owner) = (client(["helm", "pulumi"][random.below(2)]), anyNamespace())
        let name = "sh.helm.release.v1.r.v\(serial)"
        let labels = "owner: helm, name: r, version: '\(serial)', status: pending-upgrade"
        let part = """
            metadata: {annotations: {meta.helm.sh/release-name: r, \
            meta.helm.sh/release-namespace: \(owner)}, managedFields: [{manager: helm}]}
            """
        try await write(author, (.secret, owner, name, "metadata: {labels: {\(labels)}}"))
        try await write(author, (.clusterRole, "", "r", part + ", rules: [{verbs: [v\(serial)]}]"))
        try await write(
            author, (.deployment, home, "web", part + ", " + deployment(image: "web:\(serial)")))
        try await replacePod(in: home, crashes: true)
        try await write(author, (.secret, owner, name, "metadata: {labels: {status: deployed}}"))
    }

    private func editRoutes(in home: String, by author: Author) async throws {
        let (other, third) = (anyNamespace(), anyNamespace())
        switch random.below(4) {
        case 0:
            let gate = """
                spec: {gatewayClassName: martlet, listeners: [{name: a, \
                allowedRoutes: {namespaces: {from: \(["All", "Same"][random.below(2)])}}}]}
                """
            try await write(author, (GatewayAPI.gateway, home, "gate", gate))
        case 1:
            let from = namespaces.map {
                "{group: \(GatewayAPI.group), kind: HTTPRoute, namespace: \($0)}"
            }
            let grant =
                "spec: {from: [\(from.joined(separator: ", "))], to: [{group: '', kind: Service}]}"
            try await write(author, (GatewayAPI.referenceGrant, home, "grant", grant))
        default:
            let route = """
                spec: {parentRefs: [{name: gate, namespace: \(other)}], \
                rules: [{backendRefs: [{name: web, namespace: \(third), port: 80}]}]}
                """
            try await write(author, (GatewayAPI.httpRoute, home, "route", route))
        }
    }
}
