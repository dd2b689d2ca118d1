import Basics
import Kinds
import Objects
import Rewinding

/// The parameters of a history call. A malformed one is an error that names it.
struct HistoryQuery: Sendable {
    static let itemsMax: Int = 5000

    let value: @Sendable (String) -> String?
    /// Durations count back from this.
    let now: @Sendable () -> WallTime

    func callAsFunction(_ name: String) -> String? { value(name) }

    func flag(_ name: String) throws(APIError) -> Bool {
        switch value(name) ?? "false" {
        case "true", "1", "All": return true
        case "false", "0": return false
        default: throw .badRequest("\(name) must be true or false")
        }
    }

    func number(_ name: String) throws(APIError) -> Int64? {
        guard let text: String = value(name) else { return nil }
        guard let number = Int64(text), number > 0 else {
            throw .badRequest("\(name) must be a positive number, not \"\(text)\"")
        }
        return number
    }

    /// Empty if none is given.
    func namespace() throws(APIError) -> String {
        guard let name: String = value("namespace") else { return "" }
        guard NameRules.dnsLabel(name).isEmpty else {
            throw .badRequest("\"\(name)\" is not a valid namespace")
        }
        return name
    }

    func subject() throws(APIError) -> ObjectName {
        guard let resource: String = value("resource"), let name: String = value("name"),
            !name.utf8.contains(UInt8(ascii: "/")), name.utf8.count <= 1024
        else { throw .badRequest("a resource type and a valid name are required") }
        let namespace: String = try namespace()
        return ObjectName(
            try Self.kind(named: resource), namespace: namespace.isEmpty ? "default" : namespace,
            name: name)
    }

    /// Accepts what kubectl does, such as `deploy`, `Deployment` or `deployments.v1.apps`.
    static func kind(named text: String) throws(APIError) -> ResourceKind {
        let name: String = text.prefix { $0 != "." }.lowercased()
        let suffix: String = text.drop { $0 != "." }.dropFirst().lowercased()
        let kinds: [ResourceKind] = Kinds.served.filter { kind in
            kind.isStored && ["", kind.group, "\(kind.version).\(kind.group)"].contains(suffix)
        }
        for kind in kinds where [kind.plural, kind.singular, kind.kind.lowercased()].contains(name)
        {
            return kind
        }
        for kind in kinds where kind.shortNames.contains(name) { return kind }
        throw .badRequest("the server doesn't have a resource type \"\(text)\"")
    }

    func limit(default count: Int) throws(APIError) -> Int {
        min(try number("limit").map { Int(clamping: $0) } ?? count, Self.itemsMax)
    }

    /// Each is `KIND` or `KIND/NAME`, in any namespace.
    func exclusions() throws(APIError) -> [ObjectName] {
        var names: [ObjectName] = []
        for text in value("exclude")?.split(separator: ",") ?? [] {
            let kind = try Self.kind(named: String(text.prefix { $0 != "/" }))
            let name = String(text.drop { $0 != "/" }.dropFirst())
            names.append(ObjectName(kind, namespace: "", name: name))
        }
        return names
    }

    /// The namespace of a rewind to a time, or else the change to take back.
    func rewindScope() throws(APIError) -> (namespace: String, change: Int64?) {
        let (namespace, isWhole) = (try namespace(), try flag("allNamespaces"))
        let change = try number("change")
        guard (value("to") == nil) != (change == nil) else {
            throw .badRequest("exactly one of to and change is required")
        }
        guard change == nil ? namespace.isEmpty == isWhole : namespace.isEmpty && !isWhole else {
            throw .badRequest(
                "to needs either namespace or allNamespaces, and change takes neither")
        }
        return (namespace, change)
    }
}
