import Documents
import GatewayKinds
import Kinds
import Objects
import Reconciling

/// One version of a BackendTLSPolicy's spec.
struct BackendPolicy: Sendable {
    struct Target: Sendable, Hashable {
        let service: ObjectReference
        /// The name of a port; nil for all.
        let section: String?
    }

    /// What follows from the policy and its ConfigMaps.
    struct Outcome: Sendable {
        /// Nil if no connection may be made.
        var verification: BackendVerification?
        var refusal: Fault?
        var unresolved: Fault?
        var isPending: Bool = false
    }

    let owner: RouteOwner
    let targets: [Target]
    let note: String
    private let authorities: [GatewayAPI.Reference]
    private let validation: JSON

    init(_ object: Object) {
        owner = RouteOwner(object, usesNginxAnnotations: false)
        targets = object.spec.items("targetRefs").compactMap { item in
            guard item.text("group").isEmpty, item["kind"] == "Service" else { return nil }
            return Target(
                service: ObjectReference(
                    .service, namespace: object.namespace, name: item.text("name")),
                section: item["sectionName"]?.stringValue)
        }
        note = object.spec["options"] == nil ? "" : "without effect: spec.options"
        authorities = GatewayAPI.authorities(of: object)
        validation = object.spec["validation"] ?? [:]
    }

    var configMaps: [ObjectReference] {
        authorities.filter { $0.isCore("ConfigMap") }.map {
            ObjectReference(.configMap, namespace: $0.namespace, name: $0.name)
        }
    }

    /// `loaded` lacks the ConfigMaps that have not been read yet.
    func outcome(_ loaded: [ObjectReference: Result<String, Fault>]) -> Outcome {
        var outcome = Outcome()
        var bundles: [String] = []
        for authority in authorities where !authority.isCore("ConfigMap") {
            outcome.unresolved = Fault("InvalidKind", "\(authority.name): a CA must be a ConfigMap")
        }
        for reference in configMaps {
            switch loaded[reference] {
            case nil: outcome.isPending = true
            case .success(let pem): bundles.append(pem)
            case .failure(let fault): outcome.unresolved = outcome.unresolved ?? fault
            }
        }
        if authorities.isEmpty, validation["wellKnownCACertificates"] != "System" {
            outcome.refusal = Fault("Invalid", "wellKnownCACertificates must be System")
        } else if !authorities.isEmpty, bundles.isEmpty {
            outcome.refusal = Fault("NoValidCACertificate", "no CA certificate can be used")
        } else if outcome.unresolved == nil, !outcome.isPending {
            let names: [JSON] = validation.items("subjectAltNames")
            let hostname: String = validation.text("hostname").lowercased()
            outcome.verification = BackendVerification(
                serverName: hostname,
                authorityPEM: authorities.isEmpty ? nil : bundles.joined(separator: "\n"),
                hostnames: names.isEmpty
                    ? [hostname] : names.compactMap { $0["hostname"]?.stringValue },
                uris: names.compactMap { $0["uri"]?.stringValue })
        }
        return outcome
    }
}
