import Basics
import Documents
public import Objects
import SwiftASN1
import Views

extension ResourceKind {
    public static let certificateSigningRequest: ResourceKind = ResourceKind(
        group: "certificates.k8s.io", version: "v1", kind: "CertificateSigningRequest",
        plural: "certificatesigningrequests", shortNames: ["csr"], isNamespaced: false,
        subresources: [.approval, .status]
    ) { rules in
        rules.name = NameRules.pathSegment
        rules.prepareUpdate = prepareUpdate
        rules.validateCreate = { validateSpec($0["spec"]) }
        rules.validateStatus = validateStatus
        rules.selectableFields = ["spec.signerName"]
        rules.table = TablePrinter(columns)
    }
}

private let keyUsages: [String] = [
    "signing", "digital signature", "content commitment", "key encipherment", "key agreement",
    "data encipherment", "cert sign", "crl sign", "encipher only", "decipher only", "any",
    "server auth", "client auth", "code signing", "email protection", "s/mime", "ipsec end system",
    "ipsec tunnel", "ipsec user", "timestamping", "ocsp signing", "microsoft sgc", "netscape sgc",
]

private func isDecision(_ condition: JSON) -> Bool {
    ["Approved", "Denied"].contains(condition.text(at: "type"))
}

/// The spec never changes, and an approval changes only the conditions.
private func prepareUpdate(_ request: inout JSON, _ update: KindRules.Update) {
    request["spec"] = update.old["spec"]
    guard update.subresource.writesStatus else { return }
    let now: JSON = .string(update.now.rfc3339)
    var since: [[JSON?]: JSON] = [:]
    for old in update.old.items(at: "status", "conditions") {
        since[[old["type"], old["status"]]] = old["lastTransitionTime"]
    }
    request.update("status") { status in
        if update.subresource == .approval {
            status["certificate"] = update.old.path("status", "certificate")
        }
        status.updateEach("conditions") { condition in
            let transition: JSON = since[[condition["type"], condition["status"]]] ?? now
            condition.fill(["lastUpdateTime": now, "lastTransitionTime": transition])
        }
    }
}

private func pemBlocks(_ field: Field) -> [PEMDocument] {
    guard let bytes: [UInt8] = try? Base64.decode(field.text).get() else { return [] }
    return (try? PEMDocument.parseMultiple(pemString: String(decoding: bytes, as: UTF8.self))) ?? []
}

extension PEMDocument {
    fileprivate func holds(_ type: String) -> Bool {
        discriminator == type && (try? DER.parse(derBytes)) != nil
    }
}

/// Admission checks the request's signature, and the signer checks it again.
private func validateSpec(_ spec: Field) {
    if pemBlocks(spec["request"]).first?.holds("CERTIFICATE REQUEST") != true {
        spec["request"].holding("").invalid(
            "must be a signed PEM block of type CERTIFICATE REQUEST")
    }
    spec["signerName"].require { name in
        let parts: [String] = name.split(separator: "/", omittingEmptySubsequences: false).map(
            String.init)
        guard parts.count == 2, parts[0].contains(".") else {
            return ["must have the form example.com/signer"]
        }
        return name == "kubernetes.io/legacy-unknown"
            ? ["this signer is no longer available"] : parts.flatMap(NameRules.dnsSubdomain)
    }
    spec["expirationSeconds"].atLeast(600)
    spec["usages"].require()
    var seen = SeenValues()
    for usage in spec["usages"].items {
        usage.oneOf(keyUsages)
        usage.unique(in: &seen)
    }
}

private func validateStatus(_ request: Field, _ update: KindRules.Update) {
    let conditions: Field = request["status"]["conditions"]
    let old: [JSON] = update.old.items(at: "status", "conditions")
    let final: [String] = ["Approved", "Denied", "Failed"]
    var types = SeenValues()
    for condition in conditions.items {
        condition["type"].requireUnique({ _ in [] }, in: &types)
        condition["status"].requireOneOf(
            final.contains(condition["type"].text) ? ["True"] : ["False", "True", "Unknown"])
    }
    if types.contains("Approved"), types.contains("Denied") {
        conditions.invalid("a request cannot be both approved and denied")
    }
    for type in old.map({ $0.text(at: "type") })
    where final.contains(type) && !types.contains(.string(type)) {
        conditions.forbidden("the \(type) condition cannot be removed")
    }
    if update.subresource != .approval,
        conditions.json.elements.filter(isDecision) != old.filter(isDecision)
    {
        conditions.forbidden("use the approval subresource to approve or deny")
    }
    let certificate: Field = request["status"]["certificate"]
    if update.old.path("status", "certificate") != nil {
        request["status"].forbidChanges(["certificate"], update.old["status"])
    } else if !certificate.isEmpty {
        let blocks: [PEMDocument] = pemBlocks(certificate)
        if blocks.isEmpty || !blocks.allSatisfy({ $0.holds("CERTIFICATE") }) {
            certificate.holding("").invalid("must be PEM blocks of type CERTIFICATE")
        }
    }
}

private let columns: [Column<CertificatesV1.CertificateSigningRequest>] = [
    .name, .age, .text("SignerName", "The requested signer.") { $0.spec.signerName },
    .text("Requestor", "The user who made the request.") { $0.spec.username },
    .text("RequestedDuration", "Requested lifetime of the certificate.") {
        $0.spec.expirationSeconds.map { HumanDuration.text(seconds: $0) } ?? "<none>"
    },
    .text("Condition", "State of the request.") { request in
        let types: [String] = request.status.conditions.map(\.type)
        var states: [String] = [["Denied", "Approved"].first { types.contains($0) } ?? "Pending"]
        if types.contains("Failed") { states.append("Failed") }
        if !request.status.certificate.isEmpty { states.append("Issued") }
        return states.cell()
    },
]
