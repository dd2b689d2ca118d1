import Basics
import Documents
import Encryption
import Migration
import Objects

/// Decrypts and decodes values, and hides the secret ones. Every value that is shown passes here.
struct ValueReader {
    var showsSecrets: Bool = false
    var ownKeys: SecretKeys?
    var upstreamKeys: UpstreamKeys?
    /// Why the keys that belong to the source are of no use.
    var keyProblem: String?

    /// Secrets, join tokens, the dashboard's sessions, and the credentials of a backup remote.
    private static let secretPrefixes: [Bytes] = [
        "/registry/secrets/", "/martlet/tokens/", "/martlet/dashboard/",
        "/martlet/settings/cluster",
    ].map { Bytes($0.utf8) }
    /// Other annotations of a Secret may repeat its data, as those of kubectl and kapp do.
    private static let harmlessAnnotations: [String] = [
        "kubernetes.io/service-account.", "meta.helm.sh/",
    ]

    /// Whether a value must be left out where it would be shown as it is stored.
    func hides(_ value: Bytes, at key: Bytes) -> Bool {
        if showsSecrets { return false }
        if Self.secretPrefixes.contains(where: key.hasPrefix) { return true }
        // A stored object begins with its kind and its API version.
        if value.starts(with: "MOBJ".utf8),
            value.prefix(400).firstRange(of: #""Secret""#.utf8) == nil
        {
            return false
        }
        // kube-apiserver may have had another prefix.
        if let envelope = try? ProtobufEnvelope(value) { return envelope.kind == "Secret" }
        return plain(value, at: key, revision: 0).object?["kind"] == "Secret"
    }

    /// - Parameter revision: the object's resource version; 0 if it is not known.
    func shown(_ value: Bytes, at key: Bytes, revision: Int64) -> Content {
        let content: Content = plain(value, at: key, revision: revision)
        guard hides(value, at: key) else { return content }
        switch content {
        case .object(let json) where json["kind"] == "Secret": return .object(Self.hiding(json))
        case .hidden: return content
        default: return .hidden("the value may be a Secret: --show-secrets shows it")
        }
    }

    /// With nothing hidden: ask `hides` before any of it is shown.
    func plain(_ value: Bytes, at key: Bytes, revision: Int64) -> Content {
        let value: Bytes =
            ownKeys?.open(value, at: key) ?? upstreamKeys?.open(value, at: key) ?? value
        if let provider = UpstreamValue.provider(of: value) {
            let step: String =
                provider == "kms"
                ? "only its key service can decrypt it"
                : upstreamKeys == nil ? "pass --encryption-provider-config" : "no given key fits"
            return .hidden("the value is encrypted by \(provider); \(step)")
        }
        do throws(StoredValueError) {
            let stored = try StoredValue(value)
            var json: JSON = try stored.decode()
            if revision > 0 { json.set(.string("\(revision)"), at: "metadata", "resourceVersion") }
            return .object(json)
        } catch .sealed {
            let step: String = ownKeys == nil ? "pass --secrets-keys" : "no key fits"
            return .hidden("the stored object is encrypted; \(keyProblem ?? step)")
        } catch .foreign {
            // Not an object of Martlet's API: etcd clients may write what they like.
            return (try? UpstreamValue.decode(value)).map(Content.object) ?? Content(value)
        } catch .protobuf {
            do { return .object(try UpstreamValue.decode(value)) } catch {
                return .hidden("Kubernetes protobuf: \(error.description.printable)")
            }
        } catch {
            return .hidden("\(error)")
        }
    }

    /// Leaves only the lengths. They stand in `data` and are not Base64, so no server takes them.
    private static func hiding(_ secret: JSON) -> JSON {
        var json: JSON = secret
        json["data"] = nil
        json["stringData"] = nil
        for field in ["data", "stringData"] {
            for member in secret[field]?.objectValue?.members ?? [] {
                let count: Int = member.value.stringValue?.utf8.count ?? 0
                json.set(.string("hidden, \(count) characters"), at: "data", member.key)
            }
        }
        for name in secret.path("metadata", "annotations")?.objectValue?.keys ?? []
        where !harmlessAnnotations.contains(where: name.hasPrefix) {
            json.set("hidden", at: "metadata", "annotations", name)
        }
        return json
    }
}
