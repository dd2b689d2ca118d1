import Basics
package import Documents
import Host

/// A pod on this node that has local volumes.
package struct VolumeUser: Sendable {
    struct Container: Sendable {
        let name: String
        /// The entries of `storage` that it mounts, and those that it may write.
        var volumes: Set<String> = []
        var written: Set<String> = []
    }

    /// A command that the pod wants run before or after the copy.
    package struct Hook: Codable, Sendable, Equatable {
        /// `before` or `after`.
        let moment: String
        let pod: String
        let sandbox: String
        package let container: String
        package let command: [String]
        let timeout: Duration
    }

    static let defaultPause: Duration = .seconds(10)
    private static let prefix: String = "martlet.io/backup-"
    private static let longest: Duration = .seconds(300)

    /// `NAMESPACE/NAME`
    let name: String
    let namespace: String
    let uid: String
    /// The uid of the StatefulSet or operator's object that controls it. The pods of one may be the
    /// members of a replicated database.
    private let memberOf: String?
    let containers: [Container]
    package private(set) var before: Hook?
    package private(set) var after: Hook?
    private(set) var pauseMax: Duration = defaultPause
    /// Set if an annotation is invalid; then no command runs.
    package private(set) var problem: String?

    var volumes: Set<String> { Set(containers.flatMap(\.volumes)) }

    var hasHooks: Bool { before != nil || after != nil || problem != nil }

    /// - Parameter links: the entry of `storage` for each of the pod's volumes that has one.
    package init(pod: JSON, links: [String: String]) {
        func text(_ field: String) -> String { pod.path("metadata", field)?.stringValue ?? "" }
        (name, uid) = ("\(text("namespace"))/\(text("name"))", text("uid"))
        namespace = text("namespace")
        let owner: JSON? = pod.path("metadata", "ownerReferences")?.elements.first {
            $0["controller"] == .bool(true)
                && !["ReplicaSet", "Job", "Node"].contains($0["kind"]?.stringValue ?? "")
        }
        memberOf = owner?["uid"]?.stringValue
        let specs: [JSON] = ["containers", "initContainers", "ephemeralContainers"].flatMap {
            pod.path("spec", $0)?.elements ?? []
        }
        containers = specs.map { spec in
            var container = Container(name: spec["name"]?.stringValue ?? "")
            for mount in spec["volumeMounts"]?.elements ?? [] {
                guard let volume: String = links[mount["name"]?.stringValue ?? ""] else { continue }
                container.volumes.insert(volume)
                if mount["readOnly"] != .bool(true) { container.written.insert(volume) }
            }
            return container
        }
        do { try read(pod.path("metadata", "annotations")) } catch {
            (before, after, problem) = (nil, nil, "pod \(name): \(error)")
        }
    }

    /// Whether the pod asks for a command before or after a copy.
    package static func hasCommands(_ pod: JSON) -> Bool {
        ["before", "after"].contains { pod.path("metadata", "annotations", prefix + $0) != nil }
    }

    private mutating func read(_ annotations: JSON?) throws(HostError) {
        func value(_ key: String) -> String? { annotations?[Self.prefix + key]?.stringValue }
        func duration(_ key: String, _ usual: Duration) throws(HostError) -> Duration {
            guard let text: String = value(key) else { return usual }
            guard let time = Duration(parsing: text), time > .zero, time <= Self.longest else {
                throw HostError("\(Self.prefix)\(key) must be a time of up to 5m, such as 30s")
            }
            return time
        }
        pauseMax = try duration("pause", Self.defaultPause)
        let timeout: Duration = try duration("timeout", .seconds(30))
        let container: String =
            value("container") ?? containers.first { !$0.volumes.isEmpty }?.name ?? ""
        guard value("container") == nil || containers.contains(where: { $0.name == container })
        else { throw HostError("\(Self.prefix)container names no container of the pod") }
        let (name, uid): (String, String) = (name, uid)
        func hook(_ moment: String) throws(HostError) -> Hook? {
            guard let text: String = value(moment) else { return nil }
            var command: [String] = ["/bin/sh", "-c", text]
            let words: [JSON] = (try? JSON.parse(Bytes(text.utf8)))?.arrayValue ?? []
            // `[ "$a" = b ]` is shell.
            if !words.isEmpty || text.hasPrefix("[\"") {
                command = words.compactMap(\.stringValue)
                guard !words.isEmpty, command.count == words.count else {
                    throw HostError("\(Self.prefix)\(moment) is not a JSON array of strings")
                }
            }
            return Hook(
                moment: moment, pod: name, sandbox: uid, container: container, command: command,
                timeout: timeout)
        }
        (before, after) = (try hook("before"), try hook("after"))
    }

    /// Groups the volumes so that those of one pod are copied together: a database may keep its
    /// log on another volume than its tables.
    package static func groups(of volumes: [String], users: [VolumeUser]) -> [[String]] {
        groups(of: volumes, joining: users.map(\.volumes))
    }

    /// Like `groups`, and also joins the members of one set, unless they have their own commands.
    /// No crash leaves a standby ahead of its primary, so a database may not recover from that.
    package static func sets(of volumes: [String], users: [VolumeUser]) -> [[String]] {
        let members: [VolumeUser] = users.filter { $0.memberOf != nil && !$0.hasHooks }
        let sets = Dictionary(grouping: members, by: \.memberOf).values.map {
            Set($0.flatMap(\.volumes))
        }
        return groups(of: volumes, joining: users.map(\.volumes) + sets)
    }

    private static func groups(of volumes: [String], joining uses: [Set<String>]) -> [[String]] {
        var groups: [Set<String>] = volumes.map { [$0] }
        for used in uses {
            let joined = Set(groups.filter { !$0.isDisjoint(with: used) }.joined())
            groups = groups.filter { $0.isDisjoint(with: used) } + (joined.isEmpty ? [] : [joined])
        }
        return groups.map { $0.sorted() }.sorted { $0.lexicographicallyPrecedes($1) }
    }
}

extension [VolumeUser] {
    /// Those that mount one of the volumes.
    func using(_ group: [String]) -> [VolumeUser] { filter { !$0.volumes.isDisjoint(with: group) } }

    /// Whether any of their containers may write to one of the volumes.
    func write(to group: [String]) -> Bool {
        flatMap(\.containers).contains { !$0.written.isDisjoint(with: group) }
    }
}
