import APIServer
import Documents
import Kinds
import Objects
import Testing

/// The text that `kubectl explain` reads from the OpenAPI documents.
struct DescriptionTests {
    private static let fullyDescribed: [ResourceKind] = [
        .pod, .podTemplate, .deployment, .replicaSet, .replicationController, .daemonSet,
        .statefulSet, .controllerRevision, .job, .cronJob, .service, .ingress, .ingressClass,
        .networkPolicy, .persistentVolumeClaim, .serviceAccount, .role, .clusterRole, .roleBinding,
        .clusterRoleBinding,
    ]
    private static let published: JSON = schemas(.v2, of: Kinds.builtIn)

    private static func schemas(_ version: OpenAPI.Version, of kinds: [ResourceKind]) -> JSON {
        let document: JSON = OpenAPI(version, kinds: kinds).document
        return document["definitions"] ?? document.path("components", "schemas") ?? .null
    }

    @Test func everyListOfAllowedValuesBelongsToATextField() {
        let texts = Schema.messages.flatMap { message in
            message.properties.filter { $0.type == .string }.map { "\(message.name).\($0.name)" }
        }
        #expect(Set(AllowedValues.byField.keys).subtracting(texts) == [])
        #expect(AllowedValues.byField.values.filter { Set($0).count != $0.count } == [])
        let usages = AllowedValues.byField[
            "api.certificates.v1.CertificateSigningRequestSpec.usages"]
        #expect(usages?.count == 23 && usages?.contains("client auth") == true)
    }

    @Test(arguments: [OpenAPI.Version.v2, .v3])
    func allowedValuesArePublished(version: OpenAPI.Version) {
        let schemas: JSON = Self.schemas(version, of: Self.fullyDescribed)
        func field(_ message: String, _ name: String) -> JSON? {
            schemas.path("io.k8s.api.core.v1." + message, "properties", name)
        }
        #expect(field("ServicePort", "protocol")?["enum"] == ["SCTP", "TCP", "UDP"])
        #expect(field("HostPathVolumeSource", "type")?["enum"]?[0] == "")
        let modes = field("PersistentVolumeClaimSpec", "accessModes")
        #expect(modes?["enum"] == nil && modes?.path("items", "enum")?.arrayValue?.count == 4)
        #expect(field("Container", "image")?["enum"] == nil)
    }

    @Test(arguments: [OpenAPI.Version.v2, .v3])
    func everyReachableFieldHasOneSentence(version: OpenAPI.Version) throws {
        let schemas: JSON = Self.schemas(version, of: Self.fullyDescribed)
        var waiting: [SchemaMessage] = try Self.fullyDescribed.map {
            try #require(Schema.message($0.message))
        }
        var seen: Set<String> = []
        var faulty: [String] = []
        while let message = waiting.popLast() {
            guard seen.insert(message.name).inserted else { continue }
            waiting += message.properties.compactMap(\.message)
            let fields: JSONObject = try #require(
                schemas.path("io.k8s." + message.name, "properties")?.objectValue)
            for field in fields {
                let text: String = field.value["description"]?.stringValue ?? ""
                if !text.hasSuffix(".") || text.contains(". ") {
                    faulty.append("\(message.name).\(field.key)")
                }
            }
        }
        #expect(faulty == [])
        #expect(seen.contains("api.core.v1.HTTPHeader"))
    }

    @Test func everyDescriptionIsPublishedWhereItSays() throws {
        let schemas: JSONObject = try #require(Self.published.objectValue)
        var unused: [Descriptions.Key] = []
        for (message, entries) in Dictionary(grouping: Descriptions.entries, by: \.key.message) {
            let suffix: String = message == "*" ? ".Pod" : "." + message
            let named: [JSON] = schemas.members.filter { $0.key.hasSuffix(suffix) }.map(\.value)
            for (key, text) in entries {
                let isPublished: Bool = named.contains { schema in
                    var subject: JSON? = schema
                    if let field = key.field { subject = schema.path("properties", field) }
                    return subject?["description"]?.stringValue == text
                }
                if !isPublished { unused.append(key) }
            }
        }
        #expect(unused == [])
    }

    @Test func nothingIsDescribedTwice() {
        var seen: Set<Descriptions.Key> = []
        let repeated: [Descriptions.Key] = Descriptions.entries.map(\.key).filter {
            !seen.insert($0).inserted
        }
        #expect(repeated == [])
    }

    @Test func unrelatedMessagesOfOneNameShareNoText() {
        let claims: [JSON?] = ["core", "resource"].map {
            Self.published.path("io.k8s.api.\($0).v1.ResourceClaim", "description")
        }
        #expect(claims[0] != claims[1])
        let subjects: [JSON?] = ["rbac", "flowcontrol"].map {
            Self.published.path("io.k8s.api.\($0).v1.Subject", "properties", "kind", "description")
        }
        #expect(subjects[0] != subjects[1])
    }
}
