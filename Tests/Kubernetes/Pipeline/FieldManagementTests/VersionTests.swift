import Basics
import CustomSchemas
import Documents
import FieldManagement
import Kinds
import Objects
import Store
import Testing

/// Version `t/N` calls the fields of the spec `aN`, `bN` and `cN`.
private struct Renaming: CustomVersion {
    var isBroken = false
    let isServed = true
    let isStorage = true
    let showsStoredLabels = true
    let listKind = ""
    let fingerprint = ""
    let schema: any StructuralSchema = SchemaNode(root: ["properties": ["spec": [:]]])

    static func renamed(_ object: JSON, to apiVersion: String) -> JSON {
        var result = object
        result["apiVersion"] = .string(apiVersion)
        guard let spec = object["spec"]?.objectValue else { return result }
        result["spec"] = [:]
        for one in spec {
            result.set(one.value, at: "spec", "\(one.key.prefix(1))\(apiVersion.suffix(1))")
        }
        return result
    }

    func relabeled(_ stored: StoredValue) -> [UInt8]? { nil }

    func translate(_ objects: [JSON], to apiVersion: String) async throws(APIError) -> [JSON] {
        if isBroken, objects[0]["apiVersion"] != .string(apiVersion) { throw .internalError("") }
        return objects.map { Self.renamed($0, to: apiVersion) }
    }

    func schema(of apiVersion: String) -> (any StructuralSchema)? {
        apiVersion == "t/0" ? nil : schema
    }

    func schemaDocument() -> JSON { [:] }
    func isCurrent(_ stored: StoredValue, revision: Int64) -> Bool { true }
    func convert(_ objects: [JSON]) async throws(APIError) -> [JSON] { objects }
    func convertToStorage(_ object: JSON) async throws(APIError) -> JSON { object }
    func writeGuard(creates: Bool) throws(APIError) -> CommitRequest.Guard { throw .unknownPath }
    func refreshRegistry() async throws(APIError) {}
    func waitUntilReplaced() async {}
}

/// An object that is stored in version 1.
private final class Pool {
    var live: JSON?
    var versions = Renaming()
    private var seconds: Int64 = 0

    var spec: JSON { live?["spec"] ?? [:] }
    var object: Object { Object(kind: kind(1), json: live ?? [:]) }
    var entries: [String] {
        (live?.path("metadata", "managedFields")?.elements ?? []).map {
            "\($0["manager"]?.stringValue ?? "") \($0["apiVersion"]?.stringValue ?? "")"
        }
    }

    private func kind(_ version: Int) -> ResourceKind {
        ResourceKind(group: "t", version: "\(version)", kind: "P", plural: "ps", custom: versions)
    }

    /// Returns the status code.
    @discardableResult
    func write(
        _ name: String, _ version: Int, _ spec: JSON, applies: Bool = true, force: Bool = false
    ) async -> Int {
        seconds += 1
        let manager = FieldManager(kind: kind(version), name: name, now: WallTime(seconds: seconds))
        let old = live.map { Renaming.renamed($0, to: "t/\(version)") }
        var json = Renaming.renamed(["spec": spec], to: "t/\(version)")
        if applies {
            do {
                json = try await manager.applyAcrossVersions(json, to: old, force: force)
            } catch {
                return error.code
            }
        } else {
            json = MergePatch.apply(json, to: old ?? [:])
            await manager.trackAcrossVersions(&json, old: old)
        }
        live = Renaming.renamed(json, to: "t/1")
        return 200
    }
}

@Suite struct VersionTests {
    @Test(arguments: 0..<30) func threeVersionsBehaveAsOne(seed: Int) async {
        var random = SeededRandom(seed: UInt64(seed))
        let (mixed, plain) = (Pool(), Pool())
        for _ in 0..<25 {
            let (applies, force) = (random.below(3) > 0, random.below(2) == 0)
            var spec: JSON = [:]
            for key in ["a", "b", "c"] where random.below(2) == 0 {
                let value = Int64(random.below(applies ? 2 : 3))
                spec[key] = value == 2 ? JSON.null : JSON.integer(value)
            }
            let (name, version) = ("m\(random.below(3))", 1 + random.below(3))
            let code = await mixed.write(name, version, spec, applies: applies, force: force)
            #expect(await plain.write(name, 1, spec, applies: applies, force: force) == code)
            #expect(mixed.spec == plain.spec)
        }
    }

    @Test func aFieldStaysInAnEntryThatAThirdVersionOwns() async {
        let pool = Pool()
        await pool.write("x", 1, ["a": ["p": 1]])
        await pool.write("y", 3, ["a": ["q": 1]])
        await pool.write("z", 2, ["a": ["p": 2]], applies: false)
        await pool.write("x", 1, ["a": ["p": 2]])
        await pool.write("x", 1, ["b": 1])
        #expect(pool.spec["a1"] == ["p": 2, "q": 1])
    }

    @Test func aFailedConversionStopsOnlyAnApplyThatChangesSomething() async {
        let pool = Pool()
        await pool.write("x", 2, ["a": 1])
        await pool.write("y", 1, ["b": 1])
        pool.versions.isBroken = true
        #expect(await pool.write("y", 1, ["b": 1]) == 200)
        #expect(await pool.write("y", 1, ["b": 2]) == 500)
        await pool.write("z", 1, ["c": 1], applies: false)
        #expect(pool.entries == ["x t/2", "y t/1", "z t/1"])
    }

    /// Release 0.5 gave an updater one entry, with the paths of all versions that it had used.
    @Test(arguments: ["t/2", "t/0"]) func mixedAndRemovedVersionsStillOwn(version: String) async {
        let pool = Pool()
        let entry: JSON = [
            "manager": "old", "operation": "Update", "apiVersion": .string(version),
            "fieldsV1": ["f:spec": ["f:a1": [:], "f:b2": [:]]],
        ]
        pool.live = ["metadata": ["managedFields": [entry]], "spec": ["a1": 1, "b1": 1]]
        #expect(await pool.write("x", 2, ["b": 2]) == 409)
        await pool.write("x", 1, ["c": 1])
        await pool.write("x", 2, ["b": 2], force: true)
        #expect(pool.spec == ["a1": 1, "b1": 2])
    }

    @Test func oldUpdatesAreFoldedByVersion() async {
        let pool = Pool()
        for (index, key) in "abcdefghijkl".enumerated() {
            await pool.write("\(key)", 1 + index % 2, ["\(key)": 1], applies: false)
        }
        #expect(pool.entries.prefix(3) == ["ancient-changes t/1", "ancient-changes t/2", "e t/1"])
        #expect(pool.entries.count == 10)
    }

    @Test func anUndoReturnsAnApplierToItsVersion() async {
        let pool = Pool()
        await pool.write("x", 1, ["a": 1, "b": 1])
        let before = pool.object
        await pool.write("x", 2, ["a": 2])
        var reverted = before.json
        Ownership.revert(&reverted, from: pool.object, before: before, after: pool.object)
        pool.live = reverted
        #expect(pool.entries == ["x t/1"])
        await pool.write("x", 3, ["a": 1])
        #expect(pool.spec == ["a1": 1])
    }

    @Test func theTargetOfAnOldAutoscalerIsAppliedAsAWhole() throws {
        let stored = ResourceKind.horizontalPodAutoscaler
        func apply(_ name: String, _ target: JSON, to live: JSON?, force: Bool) throws -> JSON {
            let configuration = ResourceKind.horizontalPodAutoscalerV1.storedConfiguration([
                "spec": ["scaleTargetRef": target]
            ])
            let merged = try FieldManager(kind: stored, name: name, now: WallTime(seconds: 1))
                .apply(configuration, to: live, force: force)
            return try RequestBody.conform(merged, expected: stored).json
        }
        let short: JSON = ["kind": "K", "name": "n"]
        let live = try apply(
            "a", ["apiVersion": "apps/v1", "kind": "K", "name": "n"], to: nil, force: false)
        let error = #expect(throws: APIError.self) { try apply("b", short, to: live, force: false) }
        #expect(error?.code == 409)
        let forced = try apply("b", short, to: live, force: true)
        #expect(forced.path("spec", "scaleTargetRef") == short)
        #expect(try apply("c", short, to: forced, force: false)["spec"] == forced["spec"])
    }
}
