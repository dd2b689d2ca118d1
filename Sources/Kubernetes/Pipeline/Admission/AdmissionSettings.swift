import Basics
package import Documents
import Kinds
package import Pipeline

/// What a cluster's flags change about admission. Every process that writes objects needs the same.
package struct AdmissionSettings: Sendable {
    package struct Problem: Error, CustomStringConvertible {
        package let description: String

        init(_ description: String) { self.description = description }
    }

    /// Passes `argument` to a child process.
    package static let flag: String = "--admission"

    package var nodePorts: ClosedRange<Int> = ServiceDefaults.nodePorts
    package var podSecurity: PodSecurityDefaults = PodSecurityDefaults()

    package init() {}

    // Untyped: neither an argument nor a configuration file is an object.
    /// Reads what `argument` has written. Nil gives the defaults.
    package init(argument: String?) throws {
        guard let argument else { return }
        let json: JSON = try JSON.parse(Bytes(argument.utf8))
        guard let first = json["firstPort"]?.intValue, let last = json["lastPort"]?.intValue,
            first > 0, first <= last, last <= 65_535
        else { throw Problem("\(Self.flag) has no valid range of node ports") }
        nodePorts = Int(first)...Int(last)
        if let document: JSON = json["podSecurity"], document != .null {
            podSecurity = try PodSecurityDefaults(document)
        }
    }

    // Untyped: a configuration file is not an object.
    /// Takes an AdmissionConfiguration. `read` returns the document at a plugin's `path`.
    package mutating func configure(with file: JSON, read: (String) throws -> JSON) throws {
        try Self.require(
            file, kind: "AdmissionConfiguration", of: "apiserver.config.k8s.io", fields: ["plugins"]
        )
        guard let plugins: [JSON] = file["plugins"]?.arrayValue else {
            throw Problem("plugins must be a list")
        }
        for plugin in plugins {
            let given = try Self.members(plugin, among: ["name", "path", "configuration"])
            guard let name: String = given["name"]?.stringValue else {
                throw Problem("a plugin has no name")
            }
            guard name == "PodSecurity" else {
                throw Problem("only the plugin PodSecurity can be configured, not \"\(name)\"")
            }
            guard podSecurity.document == .null else { throw Problem("it names \(name) twice") }
            guard let document = try given["configuration"] ?? given["path"]?.stringValue.map(read)
            else { throw Problem("\(name) needs a configuration or a path") }
            podSecurity = try PodSecurityDefaults(document)
        }
    }

    package var argument: String {
        let json: JSON = [
            "firstPort": .integer(Int64(nodePorts.lowerBound)),
            "lastPort": .integer(Int64(nodePorts.upperBound)), "podSecurity": podSecurity.document,
        ]
        return String(decoding: json.bytes(), as: UTF8.self)
    }

    /// Gives these settings to the plugins that the chain has.
    package func apply(to chain: inout AdmissionChain) {
        chain.mutators = chain.mutators.map {
            $0 is PodConfinement ? PodConfinement(defaults: podSecurity) : $0
        }
        chain.validators = chain.validators.map {
            $0 is PodSecurity ? PodSecurity(defaults: podSecurity) : $0
        }
        chain.allocators = chain.allocators.map { allocator in
            guard var services = allocator as? ServiceAllocator else { return allocator }
            services.nodePorts = nodePorts
            return services
        }
    }

    // Untyped: a configuration file is not an object.
    /// Throws unless the document has this kind, and only these further fields.
    static func require(_ document: JSON, kind: String, of group: String, fields: [String])
        throws(Problem)
    {
        let versions: [JSON?] = ["v1", "v1beta1"].map { .string("\(group)/\($0)") }
        guard document["kind"] == .string(kind), versions.contains(document["apiVersion"]) else {
            throw Problem("expected the kind \(kind) of \(group)/v1")
        }
        _ = try members(document, among: fields + ["apiVersion", "kind"])
    }

    /// The members of a map that are not null. Throws for any other key.
    static func members(_ map: JSON?, among keys: [String]) throws(Problem) -> [String: JSON] {
        guard let map, map != .null else { return [:] }
        guard let object: JSONObject = map.objectValue else {
            throw Problem("expected a map of \(keys.joined(separator: ", "))")
        }
        var found: [String: JSON] = [:]
        for member in object {
            guard keys.contains(member.key) else { throw Problem("unknown field \(member.key)") }
            if member.value != .null { found[member.key] = member.value }
        }
        return found
    }
}
