package import AgentCore
import Basics
import Documents
package import Host

/// The records that decide whether a container runs again. They outlive whatever the runtime keeps
/// of it, and each is on the disk when its function returns. Blocking.
extension PodDirectory {
    /// The folders whose entries in their parents this process has synced.
    private static let durable: Locked<Set<String>> = Locked([])

    /// Records that a container which must not run twice is about to start.
    package func markBegun(_ container: String) throws(FileError) {
        try sync([(container, [])], in: "begun")
    }

    /// The containers that `markBegun` has recorded.
    package func begun() throws(FileError) -> Set<String> {
        Set(try Files.entriesIfPresent(path + "/begun"))
    }

    /// Records why the container with this id is about to be stopped, in place of the record of
    /// an earlier attempt.
    package func markStopping(_ container: String, id: String, _ cause: StopCause) throws(FileError)
    {
        try sync([(container, Bytes("\(cause.rawValue) \(id)".utf8))], in: "stops")
    }

    /// What `markStopping` has recorded, by container id.
    package func stops() throws(FileError) -> [String: StopCause] {
        var causes: [String: StopCause] = [:]
        for name in try Files.entriesIfPresent(path + "/stops") {
            let text: String = try Files.readTextIfPresent(path + "/stops/" + name) ?? ""
            let words: [String] = text.split(separator: " ").map(String.init)
            // A write that was cut off has not been followed by a stop.
            if words.count == 2 { causes[words[1]] = StopCause(rawValue: words[0]) }
        }
        return causes
    }

    /// Records how these containers have ended for good.
    package func save(results: [RuntimeContainer]) throws(FileError) {
        var files: [(name: String, content: Bytes)] = []
        for result in results {
            guard case .exited(let code, let finishedAt) = result.state else { continue }
            let json: JSON = [
                "id": .string(result.id), "sandbox": .string(result.sandbox),
                "attempt": .integer(Int64(result.attempt)), "image": .string(result.image),
                "imageID": .string(result.imageID), "exitCode": .integer(Int64(code)),
                "reason": .string(result.reason), "message": .string(result.terminationMessage),
                "startedAt": .string(result.startedAt), "finishedAt": .string(finishedAt),
            ]
            files.append((result.name, json.bytes()))
        }
        try sync(files, in: "results")
    }

    /// What `save(results:)` has recorded. A record that a power cut has torn is left out.
    package func results() throws(FileError) -> [RuntimeContainer] {
        var found: [RuntimeContainer] = []
        for name in try Files.entriesIfPresent(path + "/results").sorted() {
            let bytes: Bytes = try Files.read(path + "/results/" + name)
            guard let json = try? JSON.parse(bytes), let code = json["exitCode"]?.intValue,
                let attempt = json["attempt"]?.intValue
            else { continue }
            func text(_ key: String) -> String { json[key]?.stringValue ?? "" }
            var result = RuntimeContainer(
                id: text("id"), sandbox: text("sandbox"), name: name,
                attempt: Int(Int32(clamping: attempt)), image: text("image"),
                state: .exited(code: Int32(clamping: code), finishedAt: text("finishedAt")),
                startedAt: text("startedAt"))
            (result.reason, result.terminationMessage) = (text("reason"), text("message"))
            result.imageID = text("imageID")
            found.append(result)
        }
        return found
    }

    private func sync(_ files: [(name: String, content: Bytes)], in name: String) throws(FileError)
    {
        let own: String = path + "/" + name
        try Files.makeDirectories(own)
        for file in files { try Files.write(file.content, to: own + "/" + file.name, syncs: true) }
        try Files.sync(directory: own)
        // Nothing else syncs the folders that lead to it.
        for folder in [own, path, Files.folder(of: path)]
        where !Self.durable.withLock({ $0.contains(folder) }) {
            try Files.sync(directory: Files.folder(of: folder))
            Self.durable.withLock { _ = $0.insert(folder) }
        }
    }

    /// Call it when the directory is removed, because a static pod may return with the same uid.
    func forgetSyncs() {
        Self.durable.withLock { $0 = $0.filter { $0 != path && Files.folder(of: $0) != path } }
    }
}
