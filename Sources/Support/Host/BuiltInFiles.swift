package import Basics
import CMartlet
import Glibc

/// The files that `tools/package` links into the static program, by relative path. An ordinary
/// build has none, and finds them on the host.
package enum BuiltInFiles {
    private static let positions: [String: Int] = {
        var found: [String: Int] = [:]
        var position: Int = 0
        while let file = unsafe martlet_built_in_file_at(position)?.pointee {
            found[unsafe String(cString: file.name)] = position
            position += 1
        }
        return found
    }()

    package static func contains(_ path: String) -> Bool { positions[path] != nil }

    /// Nil if the program has no such file.
    package static func read(_ path: String) -> Bytes? {
        guard let position: Int = positions[path],
            let file = unsafe martlet_built_in_file_at(position)?.pointee
        else { return nil }
        return unsafe Bytes(UnsafeBufferPointer(start: file.bytes, count: file.count))
    }

    /// The paths of all files below a folder, relative to it and sorted.
    package static func paths(below folder: String) -> [String] {
        let prefix: String = folder + "/"
        return positions.keys.filter { $0.hasPrefix(prefix) }
            .map { String($0.dropFirst(prefix.count)) }.sorted()
    }

    /// A path at which children can execute a built-in program for as long as this process lives;
    /// nil if there is none. Each call makes a copy in memory, so no disk has to be writable.
    package static func executable(_ name: String) throws(HostError) -> String? {
        guard let bytes: Bytes = read(name) else { return nil }
        let descriptor: Int32 = unsafe martlet_sealed_file(name, bytes, bytes.count)
        guard descriptor >= 0 else {
            throw HostError("cannot unpack \(name) into memory: \(errnoText(-descriptor))")
        }
        return "/proc/\(getpid())/fd/\(descriptor)"
    }
}
