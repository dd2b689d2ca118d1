package import Basics
package import Documents
import Glibc
package import Host

/// What reading one of a data directory's files has found. Only `absent` allows a default.
package enum StateFile<Value> {
    /// Nothing has that name.
    case absent
    /// Something has, or may have, but it cannot be used. The error names the file and the cause.
    case unreadable(HostError)
    case present(Value)

    /// Reads the file and parses it. It never waits for a pipe or a device.
    package init(_ path: String, parse: (Bytes) throws -> Value) {
        guard Files.mayExist(path) else {
            self = .absent
            return
        }
        let bytes: Bytes
        do { bytes = try Self.contents(of: path) } catch {
            // Its owner may have removed it just now.
            self = Files.mayExist(path) ? .unreadable(error) : .absent
            return
        }
        do { self = .present(try parse(bytes)) } catch {
            let cause = HostError(wrapping: error)
            self = .unreadable(cause.message.hasPrefix(path) ? cause : cause.prefixed(path))
        }
    }

    /// Reads a JSON file whose `format` is at most `formatMax`.
    package init(_ path: String, formatMax: Int64, parse: (JSON) throws -> Value) {
        self.init(path) { try parse(Self.json($0, formatMax: formatMax)) }
    }

    /// Reads a text file, whichever way it was saved.
    package init(text path: String, parse: (String) throws -> Value) {
        self.init(path) { try parse(String(decoding: UserFile.utf8($0), as: UTF8.self)) }
    }

    /// Nil if the file is absent. Throws if it is unreadable.
    package func get() throws(HostError) -> Value? {
        switch self {
        case .absent: return nil
        case .unreadable(let error): throw error
        case .present(let value): return value
        }
    }

    /// The same answer. If the file is unreadable, the error ends with what to do about that.
    package func advising(_ remedy: String) -> StateFile {
        guard case .unreadable(let error) = self else { return self }
        return .unreadable(HostError("\(error.message); \(remedy)", kind: error.kind))
    }

    private static func contents(of path: String) throws(HostError) -> Bytes {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            let code: Int32 = errno
            guard code == ENOENT else { throw Files.failure("cannot read", path, code: code) }
            throw HostError("cannot read \(path): a symbolic link leads nowhere")
        }
        guard status.st_mode & S_IFMT == S_IFREG else {
            throw HostError("cannot read \(path): not a regular file")
        }
        return try Files.load(path)
    }

    package static func json(_ bytes: Bytes, formatMax: Int64) throws -> JSON {
        guard !bytes.isEmpty else { throw HostError("the file is empty") }
        let json = try JSON.parse(bytes)
        guard let format = json["format"]?.intValue, format > 0 else {
            throw HostError("bad format")
        }
        guard format <= formatMax else {
            throw HostError(
                "format \(format) is newer than this martlet understands (\(formatMax))",
                kind: .foreignDirectory)
        }
        return json
    }
}

extension StateFile: Sendable where Value: Sendable {}

extension StateFile where Value == String {
    /// Reads a text file as it is.
    package init(text path: String) { self.init(text: path) { $0 } }
}

extension Files {
    /// False only if the file is known to be absent. It is true for a dangling link, for a path
    /// through one, and inside a folder that this user cannot search.
    package static func mayExist(_ path: String) -> Bool {
        var status = stat()
        if unsafe lstat(path, &status) == 0 { return true }
        guard errno == ENOENT else { return errno != ENOTDIR && errno != ENAMETOOLONG }
        var above: String = folder(of: path)
        while above.count > 1, unsafe lstat(above, &status) != 0 { above = folder(of: above) }
        return linkTarget(above) != nil && !isDirectory(above)
    }

    /// Whether this user can see that something has the name, readable or not. It serves to tell
    /// what kind a directory is, where one that is closed to the user must not count.
    package static func isListed(_ path: String) -> Bool { exists(path) || linkTarget(path) != nil }
}

extension JSON {
    /// A field of a state file, or nil if it is missing or null. Throws if `read` refuses it.
    package func optionalField<Value>(_ key: String, _ read: (JSON) -> Value?)
        throws(HostError) -> Value?
    {
        guard let found = self[key], !found.isNull else { return nil }
        guard let value = read(found) else { throw HostError("bad \(key)") }
        return value
    }

    /// The elements of an array that has only strings.
    package var allStrings: [String]? {
        let texts: [String] = elements.compactMap(\.stringValue)
        return texts.count == arrayValue?.count ? texts : nil
    }
}
