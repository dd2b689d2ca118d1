public import Basics
import CEL
import Documents
import Objects

/// The input formats of the Kubernetes API. Every input is refused with an error or accepted, and
/// what is accepted keeps the target's property.
public enum ObjectFuzzTarget: String, CaseIterable, Sendable {
    case yaml
    case jsonPatch = "json-patch"
    case mergePatch = "merge-patch"
    case strategicPatch = "strategic-patch"
    case applyPatch = "apply-patch"
    case selector
    case quantity
    case cel
    case kubernetesProtobuf = "kubernetes-protobuf"

    /// Ends the process when the property does not hold.
    public func run(_ input: Bytes) {
        switch self {
        case .yaml: Self.yaml(input)
        case .jsonPatch: PatchProperties.json(input)
        case .mergePatch: PatchProperties.merge(input)
        case .strategicPatch: PatchProperties.strategic(input)
        case .applyPatch: PatchProperties.apply(input)
        case .selector: Self.selector(String(decoding: input, as: UTF8.self))
        case .quantity: Self.quantity(String(decoding: input, as: UTF8.self))
        case .cel: Self.cel(String(decoding: input, as: UTF8.self))
        case .kubernetesProtobuf: Self.protobuf(input)
        }
    }

    private static func yaml(_ input: Bytes) {
        guard let value = try? YAML.parse(input) else { return }
        precondition((try? JSON.parse(value.bytes())) != nil, "the value has no JSON form")
        // JSON input keeps 1.0 apart from 1, and may nest deeper.
        if input.first == UInt8(ascii: "{") { return }
        precondition(
            (try? YAML.parse(YAML.bytes(value))) == value, "the value changes when written")
    }

    private static func selector(_ text: String) {
        if let labels = try? LabelSelector(parsing: text) {
            let again: LabelSelector? = try? LabelSelector(parsing: labels.description)
            for value in [nil, "", "a", "1", "9223372036854775807"] as [String?] {
                precondition(again?.matches { _ in value } == labels.matches { _ in value })
            }
        }
        if let fields = try? FieldSelector(parsing: text) {
            _ = try? fields.checked(against: ["spec.nodeName"]).matches(object: PatchProperties.pod)
        }
    }

    private static func quantity(_ text: String) {
        guard let quantity = Quantity(text) else { return }
        precondition(
            Quantity(quantity.canonical) == quantity, "the canonical text has another value")
        let sign = Int64(quantity.nanos.signum())
        for result in [quantity + quantity, quantity * .max] {
            precondition(result.milliValue.signum() != -sign || sign == 0, "an overflow wraps")
            precondition(!result.canonical.isEmpty)
        }
    }

    private static func cel(_ source: String) {
        let environment = CELEnvironment(variables: ["object": .dyn])
        guard let program = try? environment.compile(source) else { return }
        _ = program.estimatedCost()
        var cost: UInt64 = 0
        let pod = CELValue(PatchProperties.pod)
        guard let value = try? program.evaluate(cost: &cost, limit: 10_000, variable: { _ in pod })
        else { return }
        precondition(cost <= 10_000, "the cost limit was exceeded")
        guard let json = try? value.json() else { return }
        precondition((try? JSON.parse(json.bytes())) != nil, "the value has no JSON form")
    }

    private static func protobuf(_ input: Bytes) {
        guard let envelope = try? ProtobufEnvelope(input) else { return }
        func decode(_ bytes: Bytes) -> JSON? {
            try? RequestBody.decode(
                contentType: "application/vnd.kubernetes.protobuf", bytes,
                apiVersion: envelope.apiVersion, kind: envelope.kind
            ).json
        }
        // Messages with a field named `kind` or `apiVersion` get the envelope's in both passes.
        guard let object = decode(input), let bytes = ProtobufEncoder(object)?.bytes else { return }
        let again: JSON? = decode(bytes)
        let stored: JSON? = try? JSON.parse(object.bytes())
        precondition(
            stored != nil && stored == (try? JSON.parse(again?.bytes() ?? [])),
            "the object changes when written")
    }
}
