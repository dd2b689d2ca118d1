import APIServer
import Basics
import CustomResources
import Documents
import GatewayKinds
import History
import Kinds
import Objects
import Store
import TestSupport
import Testing

/// A question about a part of the cluster gets the same answer as from a read of the whole, and
/// costs what that part costs.
@Suite(.timeLimit(.minutes(5)))
struct NarrowHistoryTests {
    private static func busyCluster(seed: Int, withGateways: Bool = false) async throws
        -> MadeCluster
    {
        let cluster = try MadeCluster(seed: seed)
        try await cluster.addApplications(withGateways ? 4 : 12)
        for _ in 0..<(seed % 3 == 0 ? 90 : 40) { try await cluster.act(withGateways: withGateways) }
        if seed % 4 == 1 { _ = try await cluster.store.compact(to: cluster.revision / 3) }
        return cluster
    }

    /// A restored object gets a new UID each time.
    private static func comparable(_ answer: JSON) -> JSON {
        guard answer["plan"] != nil else { return answer }
        var result = answer
        result["items"] = .array(
            (answer["items"]?.elements ?? []).map { MergePatch.apply(["fields": .null], to: $0) })
        return result
    }

    @discardableResult
    private static func compare(_ call: String, in cluster: MadeCluster, as tenant: String? = nil)
        async -> JSON
    {
        let narrow = comparable(await cluster.ask(call, as: tenant))
        let plain = comparable(await cluster.ask(call, isNarrow: false, as: tenant))
        #expect(narrow.description == plain.description, "\(call) as \(tenant ?? "anyone")")
        return plain
    }

    @Test(arguments: 0..<4) func changesAreThoseOfTheWholeJournal(seed: Int) async throws {
        let cluster = try await Self.busyCluster(seed: seed)
        var count = 0
        for _ in 0..<20 {
            let home = cluster.anyNamespace()
            // It may lie inside a commit.
            let until = cluster.commits[cluster.random.below(cluster.commits.count)]
            let since = cluster.random.chance(1, in: 2) ? 0 : cluster.random.below(Int(until))
            let range = cluster.random.chance(1, in: 2) ? "" : "&until=\(until)"
            let answer = await Self.compare(
                "changes?namespace=\(home)&since=\(since)\(range)"
                    + "&limit=\([2, 200][cluster.random.below(2)])",
                in: cluster, as: cluster.random.chance(1, in: 4) ? home : nil)
            count += answer["items"]?.elements.count ?? 0
        }
        #expect(count > 15)
        for home in cluster.namespaces {
            await Self.compare("deleted?namespace=\(home)&owned=true", in: cluster)
        }
    }

    @Test func changesIncludeTheKindsWhoseDefinitionIsGone() async throws {
        let cluster = try await Self.busyCluster(seed: 2)
        let (author, kind) = (cluster.client("kubectl"), GatewayAPI.httpRoute)
        let definition = Self.definition(of: kind)
        let spec = "spec: \(definition.spec)"
        try await cluster.write(author, (.customResourceDefinition, "", definition.name, spec))
        try await cluster.write(author, (kind, "n1", "lost", ""))
        try await cluster.write(author, (kind, "n1", "lost", nil))
        try await cluster.write(author, (.customResourceDefinition, "", definition.name, nil))
        for _ in 0..<10 { try await cluster.act(withGateways: false) }
        let answer = await Self.compare("changes?namespace=n1&since=0", in: cluster)
        #expect(answer.description.contains("\"lost\""))
    }

    @Test(arguments: 0..<4) func anUndoIsThatOfTheWholeHistory(seed: Int) async throws {
        let cluster = try await Self.busyCluster(seed: seed)
        try await cluster.server.bootstrap()
        var count = 0
        for round in 0..<30 {
            let home = cluster.anyNamespace()
            let commit = cluster.commits[cluster.commits.count - 1 - cluster.random.below(40)]
            let objects = ["deployment&name=web", "configmap&name=settings", "service&name=web"]
            let calls = [
                "rewind?change=\(commit)", "rewind?namespace=\(home)&to=\(commit - 1)",
                "undo?namespace=\(home)&resource=\(objects[cluster.random.below(3)])",
            ]
            let answer = await Self.compare(calls[round % 3] + "&dryRun=true", in: cluster)
            count += answer["items"]?.elements.count ?? 0
        }
        #expect(count > 10)
    }

    private static func compareFindings(seed: Int, withGateways: Bool) async throws {
        let cluster = try await busyCluster(seed: seed, withGateways: withGateways)
        var subjects = ["deployment&name=web", "service&name=web", "ingress&name=web"]
        subjects +=
            withGateways ? ["gateway&name=gate", "httproute&name=route"] : ["pod&name=web-1"]
        var certainties: Set<JSON?> = []
        for home in cluster.namespaces {
            let subject = subjects[cluster.random.below(subjects.count)]
            var calls = ["&resource=deployment&name=web", "&resource=" + subject]
            calls.append(
                cluster.random.chance(1, in: 2) ? "" : "&revision=\(cluster.revision - 300)")
            for call in calls {
                let tenant: String? = cluster.random.chance(1, in: 6) ? home : nil
                let answer = await compare("why?namespace=\(home)" + call, in: cluster, as: tenant)
                certainties.formUnion(
                    (answer["items"]?.elements ?? []).map { $0.path("cause", "certainty") })
            }
        }
        #expect(certainties.count > 1)
    }

    @Test(arguments: 0..<6) func findingsAreThoseOfTheWholeCluster(seed: Int) async throws {
        try await Self.compareFindings(seed: seed, withGateways: false)
    }

    /// The kinds of a process are those of all its servers.
    @Test func findingsAboutGatewaysAreThoseOfTheWholeCluster() async {
        await #expect(processExitsWith: .success) {
            for kind in [GatewayAPI.gateway, GatewayAPI.httpRoute, GatewayAPI.referenceGrant] {
                try Kinds.registry.register(
                    versions: ResourceKind.unregistered(NarrowHistoryTests.definition(of: kind)))
            }
            for seed in [1, 2, 4, 5] {
                try await NarrowHistoryTests.compareFindings(seed: seed, withGateways: true)
            }
        }
    }

    private static func definition(of kind: ResourceKind) -> Object {
        let schema: JSON = ["type": "object", "x-kubernetes-preserve-unknown-fields": true]
        let version: JSON = [
            "name": .string(kind.version), "served": true, "storage": true,
            "schema": ["openAPIV3Schema": schema],
        ]
        let names: JSON = [
            "kind": .string(kind.kind), "plural": .string(kind.plural),
            "singular": .string(kind.kind.lowercased()),
        ]
        let spec: JSON = [
            "group": .string(kind.group), "scope": "Namespaced", "names": names,
            "versions": [version],
        ]
        return Object(
            kind: .customResourceDefinition,
            json: ["metadata": ["name": .string(kind.qualifiedPlural)], "spec": spec])
    }

    // MARK: - Cost

    /// By question, the keys read where all applications but the first are at work.
    private func costs(applications: Int) async throws -> [String: Int] {
        let cluster = try MadeCluster(seed: 0)
        try await cluster.addApplications(applications)
        cluster.wait(600)
        let start = cluster.revision
        let broken = cluster.deployment(image: "web:2")
        try await cluster.write(cluster.client("kubectl"), (.deployment, "n0", "web", broken))
        try await cluster.replacePod(in: "n0", crashes: true)
        try await cluster.write(cluster.client("kubectl"), (.configMap, "n1", "settings", nil))
        for home in cluster.namespaces.dropFirst(2) {
            let edit = cluster.deployment(image: "web:3")
            try await cluster.write(cluster.client("kubectl"), (.deployment, home, "web", edit))
            try await cluster.replacePod(in: home)
        }
        try await cluster.server.bootstrap()
        let web = "resource=deployment&name=web"
        let questions = [
            ("changes", "changes?namespace=n0&since=0", "kubectl"),
            ("deleted", "deleted?namespace=n1", "settings"),
            ("findings", "why?namespace=n0&\(web)&skipCauses=true", "Crashed"),
            ("likely cause", "why?namespace=n0&\(web)", "likely"),
            ("certain cause", "why?namespace=n1&\(web)", "\"certain\""),
            ("edit", "undo?namespace=n0&\(web)&dryRun=true", "web:1"),
            ("deletion", "undo?namespace=n1&resource=cm&name=settings&dryRun=true", "created"),
            ("rewind", "rewind?namespace=n0&to=\(start)&dryRun=true", "web:1"),
            ("action", "rewind?change=\(start + 1)&dryRun=true", "web:1"),
        ]
        var costs: [String: Int] = [:]
        for (name, call, word) in questions {
            // The first call loads the caches. Only an action needs the summary of the journal.
            _ = await cluster.ask(call)
            if !name.hasSuffix("cause"), name != "action" {
                cluster.index = HistoryIndex(cluster.store)
            }
            cluster.store.work.withLock { $0 = 0 }
            let answer = await cluster.ask(call)
            costs[name] = cluster.store.work.withLock { $0 }
            #expect(answer.description.contains(word), "\(name): \(answer)")
        }
        return costs
    }

    @Test func aTenfoldClusterCostsAtMostTwice() async throws {
        let small = try await costs(applications: 20)
        let large = try await costs(applications: 200)
        for (name, cost) in large {
            #expect(cost <= 2 * (small[name] ?? 0), "\(name)")
        }
    }

    // MARK: - Memory

    @Test func anUndoStaysWithinTheMemoryBudget() async throws {
        let cluster = try MadeCluster(seed: 0)
        try await cluster.addApplications(1)
        let (author, text) = (cluster.client("kubectl"), String(repeating: "x", count: 500_000))
        let names = (0..<12).map { "m\($0)" }
        for name in names {
            try await cluster.write(author, (.configMap, "n0", name, "data: {a: \(text)}"))
        }
        let call = "rewind?namespace=n0&to=\(cluster.revision)"
        for name in names { try await cluster.write(author, (.configMap, "n0", name, nil)) }
        try await cluster.server.bootstrap()
        let before = cluster.revision

        let small = MemoryBudget(limitBytes: 16 << 20)
        let refusal = await cluster.ask(call, memory: small)
        #expect(refusal["code"] == 413 && refusal.description.contains("12 MiB"), "\(refusal)")
        let enough = MemoryBudget(limitBytes: 32 << 20)
        enough.take(30 << 20)
        #expect(await cluster.ask(call, memory: enough)["code"] == 429)
        #expect(cluster.revision == before)
        // A small undo goes through even then.
        let one = await cluster.ask("undo?namespace=n0&resource=cm&name=m0", memory: enough)
        #expect(one["items"]?.elements.count == 1, "\(one["error"] ?? .null)")
        enough.give(30 << 20)
        let rest = await cluster.ask(call, memory: enough)
        #expect(rest["items"]?.elements.count == 11, "\(rest["error"] ?? .null)")
        #expect(rest["notes"]?.description.contains("shown with their fields") == true)
        #expect(small.usedBytes == 0 && enough.usedBytes == 0)
    }
}
