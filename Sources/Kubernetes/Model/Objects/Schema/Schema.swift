import Basics

/// The facts about API messages that everything generic runs on.
public enum Schema {
    /// Every message that the kinds reach, ordered by name.
    public static let messages: [SchemaMessage] = SchemaParser.parse(schemaData)

    static let indexByName: [String: Int] = {
        var result: [String: Int] = [:]
        for (index, message) in messages.enumerated() { result[message.name] = index }
        return result
    }()

    public static let objectMeta: SchemaMessage? = message(
        "apimachinery.pkg.apis.meta.v1.ObjectMeta")

    /// A message by its full name, such as `api.core.v1.Pod`.
    public static func message(_ name: String) -> SchemaMessage? {
        indexByName[name].map { messages[$0] }
    }

    /// The message of a kind that comes in requests: one of the kinds served, or an option or
    /// subresource object such as DeleteOptions, Scale and Binding.
    public static func message(apiVersion: String, kind: String) -> SchemaMessage? {
        let known: [Resolved] = resolved.withLock { $0[kind] ?? [] }
        for entry in known where entry.apiVersion == apiVersion { return entry.message }
        let found: SchemaMessage? =
            message(prefix(of: apiVersion) + kind)
            ?? message("apimachinery.pkg.apis.meta.v1.\(kind)")
        if let found, apiVersion.utf8.count <= 64 {
            let entries: [Resolved] = [(apiVersion, found)] + known.prefix(3)
            resolved.withLock { $0[kind] = entries }
        }
        return found
    }

    private typealias Resolved = (apiVersion: String, message: SchemaMessage)
    /// Recent results by kind.
    private static let resolved: Locked<[String: [Resolved]]> = Locked([:])

    static func has(apiVersion: String) -> Bool {
        let package = prefix(of: apiVersion)
        return messages.contains { $0.name.hasPrefix(package) }
    }

    /// The package of a built-in group version, with its final dot.
    public static func prefix(of apiVersion: String) -> String {
        let parts = apiVersion.split(separator: "/")
        let group = parts.count > 1 ? String(parts[0].prefix { $0 != "." }) : "core"
        let roots: [String: String] = [
            "apiextensions": "apiextensions_apiserver.pkg.apis",
            "apiregistration": "kube_aggregator.pkg.apis",
        ]
        return "\(roots[group] ?? "api").\(group).\(parts.last ?? "")."
    }

    public static func message(of kind: ResourceKind) -> SchemaMessage {
        guard let message = message(kind.message) else {
            preconditionFailure("no schema for \(kind.message)")
        }
        return message
    }
}
