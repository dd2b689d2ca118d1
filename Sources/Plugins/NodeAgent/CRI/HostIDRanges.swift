import AgentCore
import Glibc
import Host

/// Gives each pod with a user namespace its own range of host user and group ids. Blocking.
///
/// A claim is a symbolic link from the range's number to the pod's directory. All agents of a host
/// share the claims, and a reboot clears them: volumes are ID-mapped, so no file depends on one.
package struct HostIDRanges: Sendable {
    package static let length: UInt32 = 65_536
    /// Above the ids that useradd and systemd hand out, and below 2^31.
    private static let base: UInt32 = 0x7000_0000

    private let directory: String
    private let count: UInt32

    package init(directory: String = "/run/martlet/user-namespaces", count: UInt32 = 4_094) {
        self.directory = directory
        self.count = count
    }

    /// The first id of the pod's range. Repeated calls return the same one.
    package func claim(for pod: String) throws -> UInt32 {
        if let number: UInt32 = try claims(of: pod).first {
            return Self.base + number * Self.length
        }
        try Files.makeDirectories(directory)
        for number in 0..<count {
            do throws(FileError) {
                try Files.symbolicLink("\(directory)/\(number)", to: pod)
                return Self.base + number * Self.length
            } catch {
                guard error.code == EEXIST else { throw error }
            }
        }
        throw RuntimeError("CreatePodSandboxError", "all \(count) user id ranges are in use")
    }

    package func release(_ pod: String) throws {
        for number in try claims(of: pod) { unsafe unlink("\(directory)/\(number)") }
    }

    private func claims(of pod: String) throws -> [UInt32] {
        try Files.entriesIfPresent(directory).compactMap { UInt32($0) }.filter {
            $0 < count && Files.linkTarget("\(directory)/\($0)") == pod
        }
    }
}
