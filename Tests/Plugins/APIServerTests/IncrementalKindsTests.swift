import APIServer
import Basics
import CustomResources
import Documents
import Kinds
import Logging
import ObjectCache
import Objects
import Testing

@Suite struct IncrementalKindsTests {
    private let builtIn: [ResourceKind] = [.configMap, .lease]
    private let groups = ["a.test", "b.test", "coordination.k8s.io"]

    /// Creates, changes or recreates a definition.
    private func define(
        _ cluster: DrivenCluster, _ plural: String, _ group: String, kind: String,
        isEstablished: Bool = true
    ) {
        let names: JSON = [
            "plural": .string(plural), "kind": .string(kind), "listKind": .string(kind + "List"),
        ]
        let versions: [JSON] = cluster.pick(["v1"], ["v1", "v2"], ["v2", "v1"]).enumerated().map {
            let schema: JSON = ["type": "object", "description": .string("\(cluster.revision)")]
            var version: JSON = ["name": .string($1), "storage": .bool($0 == 0)]
            version["served"] = .bool($1 == "v1" || cluster.random.chance(1, in: 2))
            version["schema"] = ["openAPIV3Schema": schema]
            version["subresources"] = cluster.pick([:], ["status": [:]], ["scale": [:]])
            return version
        }
        var json: JSON = ["spec": ["group": .string(group), "names": names]]
        json.set(.array(versions), at: "spec", "versions")
        json.set(.string(cluster.pick("Namespaced", "Cluster")), at: "spec", "scope")
        json["metadata"] = [
            "uid": cluster.pick("1", "2"), "generation": .integer(cluster.revision),
        ]
        let condition: JSON = ["type": "Established", "status": isEstablished ? "True" : "False"]
        json["status"] = ["acceptedNames": names, "conditions": [condition]]
        cluster.set(.customResourceDefinition, "\(plural).\(group)", to: json)
    }

    private func change(_ cluster: DrivenCluster) {
        let (plural, group) = (cluster.pick("xs", "ys"), groups[cluster.random.below(3)])
        if cluster.random.chance(1, in: 3) {
            return cluster.set(.customResourceDefinition, "\(plural).\(group)", to: nil)
        }
        define(
            cluster, plural, group, kind: plural.uppercased(),
            isEstablished: cluster.random.chance(5, in: 6))
    }

    private func kinds(_ cluster: DrivenCluster) -> [ResourceKind] {
        let established = cluster.all(.customResourceDefinition).filter {
            $0.status["conditions"]?[0]?["status"] == "True"
        }
        return builtIn + established.flatMap(ResourceKind.unregistered)
    }

    private func follow(_ cluster: DrivenCluster, _ registry: KindRegistry) -> CustomKindCatalog {
        CustomKindCatalog(cache: cluster.cache, registry: registry, backends: nil, log: .silent)
    }

    private func names(_ kinds: [ResourceKind?]) -> [String] {
        kinds.compactMap { $0 }.map { "\($0) \($0.version) \($0.custom?.fingerprint ?? "")" }
            .sorted()
    }

    @Test func relabelingGivesWhatConversionGives() async throws {
        var random = SeededRandom(seed: 1)
        let fields: [JSON] = [[:], ["a": ["type": "integer"]], ["a": ["default": 1], "b": [:]]]
        var (relabeled, converted) = (0, 0)
        for _ in 0..<100 {
            let versions = (0..<3).map { number -> JSON in
                let schema: JSON = ["type": "object", "properties": fields[random.below(3)]]
                return [
                    "name": .string("v\(number)"), "served": true, "storage": .bool(number == 1),
                    "schema": ["openAPIV3Schema": schema],
                ]
            }
            let names: JSON = ["plural": "xs", "kind": "X", "listKind": "XList"]
            let definition: JSON = [
                "metadata": ["name": "xs.a.test"], "status": ["acceptedNames": names],
                "spec": ["group": "a.test", "names": names, "versions": .array(versions)],
            ]
            var json: JSON = ["kind": "X", "apiVersion": .string("a.test/v\(random.below(3))")]
            json["metadata"] = ["name": "x"]
            for name in ["a", "b"] where random.chance(1, in: 2) { json[name] = 7 }
            let stored = try StoredValue(StoredValue.encode(json))
            let object = Object(kind: .customResourceDefinition, json: definition)
            for version in ResourceKind.unregistered(object).compactMap(\.custom) {
                guard let quick = version.relabeled(stored) else {
                    converted += 1
                    continue
                }
                relabeled += 1
                let plain = try await version.convert([stored.decode()])
                #expect(quick == StoredValue.encode(plain[0]))
            }
        }
        #expect(relabeled > 30 && converted > 30)
    }

    @Test(arguments: 1...2 as ClosedRange<UInt64>)
    func theRegistryFindsWhatAScanFinds(seed: UInt64) async throws {
        let (cluster, registry) = (try DrivenCluster(seed: seed), KindRegistry(builtIn))
        let catalog = follow(cluster, registry)
        var earlier: [ResourceKind] = []
        for _ in 0..<60 {
            cluster.step { change(cluster) }
            try await catalog.synchronize(.cached)
            let all = kinds(cluster)
            let served = all.filter { $0.custom?.isServed ?? true }
            let stored = all.filter { $0.custom?.isStorage ?? true }
            try #require(names(registry.served) == names(served))
            #expect(names(registry.stored) == names(stored))
            #expect(Set(registry.groupGenerations.keys) == Set(all.map(\.group)))
            for one in all + earlier {
                let same = served.first { $0.apiVersion == one.apiVersion && $0.kind == one.kind }
                let found = [
                    registry.find(apiVersion: one.apiVersion, kind: one.kind),
                    registry.find(group: one.group, version: one.version, plural: one.plural),
                ]
                #expect(names(found) == names([same, same]))
                let owner = registry.parse(key: one.key(namespace: "a", name: "b"))?.kind
                #expect(names([owner]) == names(stored.filter { $0 == one }))
                let named = registry.storedKind(qualifiedPlural: one.qualifiedPlural)
                #expect(names([named]) == names(stored.filter { "\($0)" == "\(one)" }))
                #expect(
                    names(registry.servedVersions(of: one)) == names(served.filter { $0 == one }))
            }
            earlier = all
        }
    }

    @Test func aKindIsServedOnceItsNameIsFree() async throws {
        let (cluster, registry) = (try DrivenCluster(seed: 1), KindRegistry([]))
        let catalog = follow(cluster, registry)
        for plural in ["xs", "ys"] { define(cluster, plural, "a.test", kind: "Same") }
        for plural in ["xs", "ys"] {
            cluster.deliver(relisting: false)
            try await catalog.synchronize(.cached)
            #expect(registry.stored.map(\.plural) == [plural])
            cluster.set(.customResourceDefinition, "xs.a.test", to: nil)
        }
    }

    @Test(arguments: [40_000, 1 << 20])
    func documentsEqualThoseMadeFromNothing(bytesMax: Int) async throws {
        let (cluster, registry) = (try DrivenCluster(seed: UInt64(bytesMax)), KindRegistry(builtIn))
        let catalog = follow(cluster, registry)
        var builder = DocumentBuilder(registry, bytesMax: bytesMax)
        var requests = ["/", "/apis", "/openapi/v3"].map { DocumentRequest($0) }
        requests.append(DocumentRequest("/apis", form: .aggregated))
        requests.append(DocumentRequest("/openapi/v3/apis/a.test/v1", acceptsGzip: true))
        for group in groups {
            requests += ["", "/v1", "/v2"].map { DocumentRequest("/apis/" + group + $0) }
        }
        for _ in 0..<10 {
            cluster.step { change(cluster) }
            try await catalog.synchronize(.cached)
            let plain = KindRegistry(kinds(cluster))
            var fresh = DocumentBuilder(plain)
            for request in requests {
                let isSame = builder.document(request) == fresh.document(request)
                #expect(isSame, "\(request)")
            }
            func read(_ path: String) throws -> JSON? {
                try builder.document(DocumentRequest(path)).map { try JSON.parse($0.body) }
            }
            for group in groups {
                let own = plain.served.filter { $0.apiVersion == group + "/v1" }
                let whole: JSON? = own.isEmpty ? nil : OpenAPI(.v3, kinds: own).document
                let isSame = try read("/openapi/v3/apis/\(group)/v1") == whole
                #expect(isSame, "\(group)")
            }
            let whole = try read("/openapi/v2") ?? .null
            var writer = ProtobufWriter(continuing: SwaggerProtobuf.head(whole))
            writer.data(8, SwaggerProtobuf.Section.paths.entries(whole["paths"] ?? .null))
            writer.data(
                9, SwaggerProtobuf.Section.definitions.entries(whole["definitions"] ?? .null))
            let encoded = builder.document(DocumentRequest("/openapi/v2", form: .protobuf))?.body
            let agree = [
                whole == OpenAPI(.v2, kinds: plain.served).document, encoded == writer.bytes,
            ]
            #expect(agree == [true, true])
            #expect(builder.usage.bytes <= bytesMax)
        }
    }

    @Test func aDefinitionCostsOnlyItsOwnPieces() async throws {
        let (cluster, registry) = (try DrivenCluster(seed: 1), KindRegistry([.deployment]))
        let catalog = follow(cluster, registry)
        var builder = DocumentBuilder(registry)
        func publish() async throws -> (bytes: Int, encodings: Int) {
            cluster.deliver(relisting: true)
            try await catalog.synchronize(.cached)
            _ = builder.document(DocumentRequest("/openapi/v2", acceptsGzip: true))
            return builder.usage
        }
        define(cluster, "xs", "a.test", kind: "X")
        let before = try await publish()
        define(cluster, "ys", "a.test", kind: "Y")
        let added = try await publish()
        #expect(added.encodings - before.encodings == 2 * registry.served.count { $0.kind == "Y" })
        cluster.set(.customResourceDefinition, "ys.a.test", to: nil)
        let removed = try await publish()
        #expect(removed.bytes == before.bytes && removed.encodings == added.encodings)
    }
}
