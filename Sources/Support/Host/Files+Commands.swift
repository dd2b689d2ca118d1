package import Basics
import Glibc

/// File operations whose errors are sentences for the user.
extension Files {
    package static func ensureDirectory(_ path: String, mode: UInt32) throws(HostError) {
        do { try makeDirectory(path, mode: mode) } catch {
            throw failure("cannot make directory", path, code: error.code)
        }
    }

    /// Whether something may be at the path that this user is not allowed to see.
    package static func isHidden(_ path: String) -> Bool {
        unsafe access(path, F_OK) != 0 && errno == EACCES
    }

    package static func names(_ path: String) throws(HostError) -> [String] {
        do { return try entries(path) } catch {
            throw failure("cannot list", path, code: error.code)
        }
    }

    package static func load(_ path: String) throws(HostError) -> Bytes {
        do { return try read(path, bytesMax: .max) } catch {
            throw failure("cannot read", path, code: error.code)
        }
    }

    /// The bytes of `loadText`.
    package static func loadUTF8(_ path: String) throws(HostError) -> Bytes {
        Bytes(try loadText(path).utf8)
    }

    /// Throws with the line unless the file is text in UTF-8.
    package static func loadText(_ path: String) throws(HostError) -> String {
        let bytes: Bytes = try load(path)
        do { return try UserFile.text(bytes) } catch { throw HostError("\(path): \(error)") }
    }

    /// Readers see the old content or the new one, also after a power cut.
    package static func save(_ path: String, _ content: Bytes, mode: UInt32) throws(HostError) {
        do { try replace(path, with: content, mode: mode, syncs: true) } catch {
            throw failure("cannot write", error.path, code: error.code)
        }
    }

    package static func save(_ path: String, text: String, mode: UInt32) throws(HostError) {
        try save(path, Bytes(text.utf8), mode: mode)
    }

    /// Makes a rename in the file's folder survive a power cut.
    package static func syncFolder(of path: String) throws(HostError) {
        do { try sync(directory: folder(of: path)) } catch {
            throw failure("cannot " + error.operation, error.path, code: error.code)
        }
    }

    package static func failure(
        _ what: String, _ path: String, code: Int32 = errno
    ) -> HostError {
        let hint: String = code == EACCES && geteuid() != 0 ? "; try again with sudo" : ""
        return HostError("\(what) \(path): \(errnoText(code))\(hint)")
    }
}

package func currentDirectory() -> String { Files.resolved(".") ?? "." }
