import Basics
import Crypto
import CryptoExtras
import Documents
import FoundationEssentials
import Migration
import Objects
import Testing

extension UpstreamImport {
    /// What is stored for the value at `/registry/PATH`.
    fileprivate mutating func stored(_ path: String, _ value: Bytes) throws -> JSON? {
        try convert(key: Bytes("/registry/\(path)".utf8), value: value).map {
            try StoredValue($0).decode()
        }
    }

    fileprivate var reasons: [String] { omissions.map(\.reason) }
}

/// The import of kube-apiserver's etcd.
@Suite struct MigrationTests {
    private func value(
        _ kind: String, _ name: String, in namespace: String? = "shop", version: String = "v1",
        metadata: JSON = [:], _ fields: JSON = [:]
    ) -> Bytes {
        var json = fields
        (json["apiVersion"], json["kind"]) = (.string(version), .string(kind))
        json["metadata"] = metadata
        json.set(.string(name), at: "metadata", "name")
        json.set(namespace.map(JSON.string), at: "metadata", "namespace")
        return json.bytes()
    }

    /// A protobuf field of less than 128 bytes.
    private func field(_ number: UInt8, _ parts: Bytes...) -> Bytes {
        let content = Bytes(parts.joined())
        return [number << 3 | 2, UInt8(content.count)] + content
    }

    private func field(_ number: UInt8, text: String) -> Bytes { field(number, Bytes(text.utf8)) }

    private func protobuf(_ version: String, _ kind: String, _ second: Bytes) -> Bytes {
        let metadata = field(1, field(1, text: "a"), field(3, text: "shop"), field(5, text: "u-1"))
        let type = field(1, field(1, text: version), field(2, text: kind))
        return Bytes("k8s\0".utf8) + type + field(2, metadata, second)
    }

    @Test func protobufBecomesJSONInAServedVersion() throws {
        var importer = UpstreamImport(keys: nil)
        let data = field(2, field(1, text: "k"), field(2, text: "v"))
        let map = try importer.stored("configmaps/shop/a", protobuf("v1", "ConfigMap", data))
        #expect(map?["data"] == ["k": "v"])
        #expect(map?.path("metadata", "uid") == "u-1")
        let beta = protobuf("batch/v1beta1", "CronJob", field(2, field(1, text: "@daily")))
        let job = try importer.stored("cronjobs/shop/a", beta)
        #expect(job?["apiVersion"] == "batch/v1")
        #expect(job?.path("spec", "schedule") == "@daily")
        #expect(job?.path("spec", "concurrencyPolicy") == "Allow")
        #expect(importer.kept == ["configmaps": 1, "cronjobs.batch": 1])
        #expect(importer.reasons == [])
    }

    @Test func droppedFieldsAreReported() throws {
        var importer = UpstreamImport(keys: nil)
        let old = value("ConfigMap", "a", metadata: ["selfLink": "/a"], ["colour": "red"])
        let json = try #require(try importer.stored("configmaps/shop/a", old))
        #expect(json["colour"] == nil)
        #expect(json.path("metadata", "selfLink") == nil)
        #expect(importer.droppedFields == [#"configmaps: unknown field "colour""#])
    }

    @Test func anUnusableValueIsLeftOutWithItsReason() throws {
        let cases: [(Bytes, String)] = [
            ([], "not an object in protobuf or JSON"),
            (Bytes(#"{"kind":"ConfigMap"}"#.utf8), "not an object in protobuf or JSON"),
            (protobuf("v1", "ConfigMap", []).dropLast(3), "damaged protobuf"),
            (value("ConfigMap", "b"), "the name differs from the key"),
            (value("ConfigMap", "a", version: "v0"), "stored as v0, which Martlet does not serve"),
        ]
        for (bytes, reason) in cases {
            var importer = UpstreamImport(keys: nil)
            #expect(try importer.stored("configmaps/shop/a", bytes) == nil)
            #expect(importer.reasons == [reason])
            #expect(importer.omissions.first?.names == ["shop/a"])
            #expect(importer.kept.isEmpty)
        }
    }

    @Test func theOldControlPlaneStaysBehind() throws {
        var importer = UpstreamImport(keys: nil)
        for name in (1...7).map({ "n\($0)" }) {
            #expect(try importer.stored("minions/" + name, value("Node", name, in: nil)) == nil)
        }
        let range = Bytes(#"{"range":"10.96.0.0/12","data":"AA=="}"#.utf8)
        #expect(try importer.stored("ranges/serviceips", range) == nil)
        #expect(importer.old.serviceRanges.map(\.description) == ["10.96.0.0/12"])
        for namespace in ["default", "shop"] {
            let service = value("Service", "kubernetes", in: namespace)
            let json = try importer.stored("services/specs/\(namespace)/kubernetes", service)
            #expect((json != nil) == (namespace == "shop"))
        }
        #expect(try importer.convert(key: Bytes("compact_rev_key".utf8), value: []) == nil)
        #expect(
            importer.omissions.map(\.resource) == ["nodes", "other keys", "ranges", "services"])
        #expect(importer.omissions.first?.count == 7)
        #expect(importer.omissions.first?.names == ["n1", "n2", "n3", "n4", "n5"])
    }

    @Test func podsLeaveTheirNodes() throws {
        var importer = UpstreamImport(keys: nil)
        func pod(_ phase: JSON, _ metadata: JSON = [:]) throws -> JSON? {
            let fields: JSON = [
                "spec": ["nodeName": "old", "containers": [["name": "c", "image": "i"]]],
                "status": ["phase": phase, "podIP": "10.1.0.2", "qosClass": "BestEffort"],
            ]
            return try importer.stored("pods/shop/a", value("Pod", "a", metadata: metadata, fields))
        }
        let owner: JSON = [
            "apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "u", "controller": true,
        ]
        let bare = try #require(try pod("Running"))
        #expect(bare.path("spec", "nodeName") == nil)
        #expect(bare.path("status", "podIP") == nil)
        #expect(bare.path("status", "phase") == "Pending")
        #expect(bare.path("status", "qosClass") == "BestEffort")
        // Its Job would run again without it.
        let finished = try pod("Succeeded", ["ownerReferences": [owner]])
        #expect(finished?.path("status", "phase") == "Succeeded")
        #expect(try pod("Running", ["ownerReferences": [owner]]) == nil)
        #expect(try pod("Running", ["deletionTimestamp": "2026-01-02T03:04:05Z"]) == nil)
        #expect(try pod("Running", ["annotations": ["kubernetes.io/config.mirror": "m"]]) == nil)
        let expected = [
            "static pods of the old nodes", "their controllers create them again",
            "they were terminating on the old nodes",
        ]
        #expect(importer.reasons == expected)
    }

    @Test func aTokenOfTheOldClusterIsRemovedFromItsSecret() throws {
        var importer = UpstreamImport(keys: nil)
        for type: JSON in ["kubernetes.io/service-account-token", "Opaque"] {
            let old = value("Secret", "a", ["type": type, "data": ["token": "cGx1bQ=="]])
            let json = try #require(try importer.stored("secrets/shop/a", old))
            #expect((json["data"] != nil) == (type == "Opaque"))
        }
        #expect(!importer.hadEncryptedSecrets)
    }

    @Test func aBetaDefinitionIsConvertedAndAdmitsItsObjects() throws {
        var importer = UpstreamImport(keys: nil)
        let path = "moved.example/widgets/shop/a"
        let widget = value("Widget", "a", version: "moved.example/v1", ["anything": [1, "b"]])
        #expect(try importer.stored(path, widget) == nil)
        #expect(importer.reasons == ["no such resource is defined"])

        var spec: JSON = ["group": "moved.example", "scope": "Namespaced", "version": "v1"]
        spec["names"] = ["plural": "widgets", "kind": "Widget"]
        spec["preserveUnknownFields"] = true
        spec["subresources"] = ["status": [:]]
        spec["additionalPrinterColumns"] = [["name": "A", "type": "string", "JSONPath": ".a"]]
        spec["conversion"] = [
            "strategy": "Webhook", "conversionReviewVersions": ["v1"],
            "webhookClientConfig": ["url": "https://hook.test"],
        ]
        let name = "widgets.moved.example"
        let beta = value(
            "CustomResourceDefinition", name, in: nil, version: "apiextensions.k8s.io/v1beta1",
            ["spec": spec])
        let json = try importer.stored(
            "apiextensions.k8s.io/customresourcedefinitions/" + name, beta)
        let version = try #require(json?.path("spec", "versions")?[0])
        #expect(version["name"] == "v1")
        #expect(version["storage"] == true)
        #expect(version.path("subresources", "status") != nil)
        #expect(version["additionalPrinterColumns"]?[0]?["jsonPath"] == ".a")
        let schema = version.path("schema", "openAPIV3Schema")
        #expect(schema?["x-kubernetes-preserve-unknown-fields"] == true)
        let webhook = json?.path("spec", "conversion", "webhook")
        #expect(webhook?.path("clientConfig", "url") == "https://hook.test")
        #expect(importer.droppedFields == [])

        #expect(try importer.stored(path, widget)?["anything"] == [1, "b"])
        #expect(importer.kept[name] == 1)
    }

    // MARK: Encryption

    @Test func whatCannotBeDecryptedStopsTheImport() {
        for (provider, cause) in [("kms", "by kms, which cannot"), ("aesgcm", "encrypted; give")] {
            var importer = UpstreamImport(keys: nil)
            let error = #expect(throws: MigrationError.self) {
                try importer.stored("secrets/shop/a", Bytes("k8s:enc:\(provider):v1:a:b".utf8))
            }
            #expect(error?.description.contains(cause) == true)
        }
    }

    private let secret = Bytes(repeating: 7, count: 32)

    /// All keys have one name, as those of different resources may.
    private func keys(_ provider: String, _ secrets: Bytes...) throws -> UpstreamKeys {
        let resources: [JSON] = secrets.map {
            var entry: JSON = [:]
            entry[provider] = ["keys": [["name": "one", "secret": .string(Base64.encode($0))]]]
            return ["providers": [entry, ["identity": [:]]]]
        }
        let file: JSON = ["kind": "EncryptionConfiguration", "resources": .array(resources)]
        return try UpstreamKeys(configuration: file.bytes())
    }

    /// The Secret `shop/key`, encrypted with `secret`.
    private func encrypted(_ provider: String) throws -> Bytes {
        let plain = value("Secret", "key", ["data": ["k": "cGx1bQ=="]])
        let prefix = Bytes("k8s:enc:\(provider):v1:one:".utf8)
        let key = SymmetricKey(data: secret)
        switch provider {
        case "aesgcm":
            let place = Bytes("/registry/secrets/shop/key".utf8)
            let box = try AES.GCM.seal(plain, using: key, authenticating: place)
            return prefix + Bytes(try #require(box.combined))
        case "aescbc":
            let vector = Bytes(0..<16)
            let box = try AES._CBC.encrypt(plain, using: key, iv: AES._CBC.IV(ivBytes: vector))
            return prefix + vector + Bytes(box)
        default:
            // From libsodium's crypto_secretbox_easy, after its nonce.
            let box: String =
                "AAECAwQFBgcICQoLDA0ODxAREhMUFRYX4ETigGiPaJr4EzqFeYUHhuE8iD/iIwe3"
                + "lvksZRPsY+HE1n7VWYYS3vMzKcGBAft49BgLIfjj1IUcZT3geKnZwbVBPz3hD82x"
                + "WHWNCQJjp9CzxcYjyG8sfJwZVIM/QlqMZHI7V0VW1ezxY0yQ/DJEq6VRLC/+zasi"
            return prefix + (try Base64.decode(box).get())
        }
    }

    @Test(arguments: ["aescbc", "aesgcm", "secretbox"])
    func onlyTheRightKeyOpensAWholeValue(provider: String) throws {
        let (path, bytes) = ("secrets/shop/key", try encrypted(provider))
        let wrong = Bytes(repeating: 8, count: 32)
        var importer = UpstreamImport(keys: try keys(provider, wrong, secret))
        #expect(try importer.stored(path, bytes)?["data"] == ["k": "cGx1bQ=="])
        #expect(importer.hadEncryptedSecrets)
        for count in "k8s:enc:\(provider):".utf8.count..<bytes.count {
            #expect(throws: MigrationError.self) {
                try importer.stored(path, Bytes(bytes[..<count]))
            }
        }
        importer = UpstreamImport(keys: try keys(provider, wrong))
        let error = #expect(throws: MigrationError.self) { try importer.stored(path, bytes) }
        #expect(
            error?.description
                == "no \(provider) key of the EncryptionConfiguration decrypts /registry/\(path)")
    }

    @Test func aFaultyKeyIsNamedAndNotQuoted() {
        let error = #expect(throws: MigrationError.self) {
            try keys("secretbox", Bytes(repeating: 7, count: 16))
        }
        #expect(error?.description == #"the secretbox key "one" is not Base64 of [32] bytes"#)
        for text in ["", "{", "kind: Config"] {
            #expect(throws: MigrationError.self) {
                try UpstreamKeys(configuration: Bytes(text.utf8))
            }
        }
    }
}
