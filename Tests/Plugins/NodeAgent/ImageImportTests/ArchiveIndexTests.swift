import Documents
import PodRuntime
import Testing

@Suite struct ArchiveIndexTests {
    /// Reads an index of these architectures, from an archive that lacks the `absent` blobs.
    private func read(
        _ architectures: [String], absent: Set<String> = [], name: String? = "app:1",
        extraName: String? = nil, on host: String = "amd64"
    ) throws -> [ImportedImage] {
        var blobs: [String: JSON] = [:]
        for one in architectures {
            let parts: [JSON] = one.split(separator: "/").map { .string(String($0)) }
            var config: JSON = ["os": "linux", "architecture": parts[0]]
            config["variant"] = parts.dropFirst().first
            blobs["config-" + one] = config
            blobs[one] = [
                "config": ["digest": .string("config-" + one)],
                "layers": [["digest": .string("layer-" + one)]],
            ]
        }
        blobs["index"] = ["manifests": .array(architectures.map { ["digest": .string($0)] })]
        var entry: JSON = ["digest": "index"]
        if let name { entry["annotations"] = ["org.opencontainers.image.ref.name": .string(name)] }
        var index = ArchiveIndex(
            architecture: host, document: { absent.contains($0) ? nil : blobs[$0] },
            holds: { !absent.contains($0) })
        return try index.images(
            in: [entry], extraName: extraName.flatMap { ImageReference($0) }, repository: "import")
    }

    private func problem(_ body: () throws -> [ImportedImage]) -> String {
        do { return "accepted: \(try body())" } catch { return "\(error)" }
    }

    @Test func theBestPlatformThatIsThereIsChosen() throws {
        let all: [String] = ["arm64", "386", "amd64/v3", "amd64"]
        #expect(try read(all).map(\.blobs) == [["amd64", "config-amd64", "layer-amd64"]])
        #expect(try read(all, absent: ["386", "arm64"]).map(\.id) == ["config-amd64"])
        #expect(try read(all, absent: ["layer-amd64", "amd64/v3"]).map(\.id) == ["config-386"])
    }

    @Test func arm64FallsBackToTheNewestArm() throws {
        let older: [String] = ["arm/v5", "arm/v7", "arm", "amd64", "arm/v6"]
        #expect(try read(older, on: "arm64").map(\.id) == ["config-arm/v7"])
        let all: [String] = older + ["arm64/v9", "arm64/v8"]
        #expect(try read(all, on: "arm64").map(\.id) == ["config-arm64/v8"])
    }

    @Test func everyDigestOnTheWayIsAName() throws {
        let names: [String] = try read(["amd64"], name: "a.test/b:1@given").flatMap(\.names)
        #expect(names == ["a.test/b:1", "a.test/b@amd64", "a.test/b@given", "a.test/b@index"])
    }

    @Test func aBareTagGetsARepository() throws {
        #expect(try read(["amd64"], name: "7").map(\.name) == ["docker.io/library/import:7"])
        #expect(
            try read(["amd64"], name: "7", extraName: "a.test/b:1").map(\.name) == ["a.test/b:1"])
    }

    @Test func refusalsNameTheirCause() {
        #expect(problem { try read(["arm64"]) }.hasSuffix("arm64, and this host needs linux/amd64"))
        #expect(problem { try read(["amd64"], absent: ["layer-amd64"]) }.contains("incomplete"))
        #expect(problem { try read(["amd64"], name: nil) }.contains("--tag"))
        #expect(problem { try read(["amd64"], name: "App:1") }.contains("not a valid"))
        #expect(problem { try read(["index"]) }.contains("too deeply nested"))
        let sandbox: String = problem { try read(["amd64"], extraName: BuiltInImages.sandbox) }
        #expect(sandbox.contains("is the sandbox image"))
    }
}
