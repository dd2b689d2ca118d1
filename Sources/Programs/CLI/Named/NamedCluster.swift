import Basics
import Documents
import Glibc
import Host
import HostFiles
import Supervisor

/// A cluster that `martlet start NAME` keeps below the user's home.
struct NamedCluster {
    /// `DATA-DIR/named.json`
    struct Record: Equatable {
        /// The ports that Martlet chose, by flag. It may choose others when these are taken.
        var ports: [String: Int] = [:]
        /// The kubeconfig files that were given the cluster's context.
        var kubeconfigs: [String] = []
    }

    /// That of the cluster which `start` and `up` run if they are given none.
    static let defaultName: String = "default"
    private static let formatVersion: Int64 = 1

    let name: String
    let directory: DataDirectory

    /// The cluster need not exist. Throws for a name that is no DNS label.
    init(_ name: String) throws(HostError) {
        guard Self.isValid(name) else {
            throw HostError(
                "\"\(name)\" is no cluster name: use at most 63 of a-z, 0-9 and inner dashes")
        }
        self.name = name
        directory = DataDirectory(try Self.folder() + "/" + name)
    }

    /// Throws unless the cluster exists.
    init(existing name: String) throws(HostError) {
        try self.init(name)
        guard Files.isDirectory(directory.path) || directory.holdsCluster else {
            let list = CommandWriter.current.martlet("list")
            let hint: String = geteuid() == 0 ? "" : ", or `sudo \(list)` for root's"
            throw HostError("there is no cluster named \(name); see `martlet list`\(hint)")
        }
    }

    /// Nil unless the directory is the place of one of this user's named clusters.
    init?(at directory: DataDirectory) {
        guard let name = directory.path.split(separator: "/").last,
            let named = try? NamedCluster(String(name))
        else { return nil }
        let places = [named.directory, directory].map { Files.folder(of: $0.path) }
        guard Set(places.map { Files.resolved($0) ?? $0 }).count == 1 else { return nil }
        self = named
    }

    static func exists(_ name: String) -> Bool { (try? NamedCluster(existing: name)) != nil }

    /// Sorted by name.
    static func all() throws -> [NamedCluster] {
        try Files.entriesIfPresent(try folder()).filter(isValid).map { try NamedCluster($0) }
    }

    /// Holds one data directory for each name.
    static func folder() throws(HostError) -> String {
        // `sudo -E` keeps the caller's variables, and root's folders would make that home unusable.
        let own: String? = CallingUser.isBehindSudo ? CallingUser.home(of: 0) : nil
        let data: String? = own == nil ? Kubeconfig.variable("XDG_DATA_HOME") : nil
        if let data, data.startsAtRoot { return data + "/martlet/clusters" }
        guard let home = own ?? Kubeconfig.variable("HOME") ?? CallingUser.home(of: geteuid())
        else {
            throw HostError("named clusters need HOME or XDG_DATA_HOME")
        }
        return home + "/.local/share/martlet/clusters"
    }

    /// Waits until no other command starts or deletes a named cluster of this user.
    static func lock() throws -> DirectoryLock {
        let folder: String = try folder()
        try Files.makeDirectories(folder)
        let path: String = folder + "/.lock"
        // Only a lock that is held is worth waiting for.
        try Files.write([], to: path)
        for attempt in 0... {
            if let lock = try? DirectoryLock(path: path) { return lock }
            if attempt == 100 { say("waiting for another `martlet start` or `delete`") }
            if attempt == 12_000 { break }
            usleep(50_000)
        }
        return try DirectoryLock(path: path, holder: "martlet start")
    }

    private static func isValid(_ name: String) -> Bool {
        (1...63).contains(name.utf8.count) && name.first != "-" && name.last != "-"
            && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
    }

    private var recordPath: String { directory.path + "/named.json" }

    /// Empty for a cluster without the file.
    func readRecord() throws -> Record {
        let file = StateFile<Record>(recordPath, formatMax: Self.formatVersion) { json in
            var record = Record()
            for member in try json.optionalField("ports", \.objectValue) ?? JSONObject() {
                guard let port = member.value.intValue.flatMap({ UInt16(exactly: $0) }) else {
                    throw HostError("bad ports")
                }
                record.ports[member.key] = Int(port)
            }
            record.kubeconfigs = try json.optionalField("kubeconfigs", \.allStrings) ?? []
            return record
        }
        return try file.advising("delete it").get() ?? Record()
    }

    func write(_ record: Record) throws(HostError) {
        var ports: JSON = [:]
        for (flag, port) in record.ports.sorted(by: <) { ports[flag] = .integer(Int64(port)) }
        let json: JSON = [
            "format": .integer(Self.formatVersion), "ports": ports,
            "kubeconfigs": .array(record.kubeconfigs.map(JSON.string)),
        ]
        try Files.save(recordPath, json.bytes() + [0x0a], mode: 0o600)
    }
}
