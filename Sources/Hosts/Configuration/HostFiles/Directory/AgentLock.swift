import Basics
package import Host

/// `NODE/agent.lock`: a local cluster's agent holds it while it runs, and removes it once it has
/// ended its pods. A file that nobody holds therefore stands for pods without an agent.
///
/// The file names its own inode, the boot and the network namespace. A copy of the directory has
/// the same runtime id as its original, and must not be taken for the owner of the original's pods.
package struct AgentLock: Sendable {
    private let path: String

    package init(nodeDirectory: String) { path = nodeDirectory + "/agent.lock" }

    /// Holds a new file until the process ends, or the lock is released.
    package func take() throws -> DirectoryLock {
        remove()
        let lock = try DirectoryLock(path: path, holder: "martlet agent")
        try Files.write(Bytes(place.utf8), to: path)
        return lock
    }

    /// Records that the node's pods have ended.
    package func remove() { Files.remove(path) }

    /// Whether an agent has ended here without its pods. Waits that long for one that is exiting.
    package func isAbandoned(waitingMilliseconds: UInt64) throws -> Bool {
        guard try StateFile(text: path).get() == place,
            let lock = try DirectoryLock(path: path, waitingMilliseconds: waitingMilliseconds)
        else { return false }
        defer { lock.release() }
        return try StateFile(text: path).get() == place
    }

    private var place: String {
        let boot: String = Files.kernelText("/proc/sys/kernel/random/boot_id") ?? ""
        let numbers: [UInt64] = [path, "/proc/self/ns/net"].flatMap { Files.identity($0) ?? [] }
        return (numbers.map { String($0) } + [boot]).joined(separator: " ")
    }
}
