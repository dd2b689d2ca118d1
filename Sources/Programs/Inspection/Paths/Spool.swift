import Basics
import Glibc
import Host
import ReplicaCore

/// Snapshots and backups are checked and read several times, so a pipe's content passes through a
/// private file. All calls block.
package enum Spool {
    /// Unlike /tmp, /var/tmp is on a disk.
    private static var base: String {
        let given: String = unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? ""
        return given.isEmpty ? "/var/tmp" : given
    }

    /// A new folder, which the caller removes. If the process is killed, a later one does.
    package static func makeFolder() throws -> String { try TemporaryFolder.make(in: base) }

    /// As `makeFolder`, but a signal removes the folder and ends the process.
    package static func makeGuardedFolder() throws -> String {
        let folder: String = try makeFolder()
        StopSignals.whenRaised {
            // The command may still be adding files.
            for _ in 0..<100 where Files.exists(folder) { Files.remove(folder) }
            _exit(130)
        }
        return folder
    }

    /// Whether the path leads to the file behind one of this process's descriptors.
    static func leads(_ path: String, to descriptor: Int32) -> Bool {
        var status = stat()
        return unsafe fstat(descriptor, &status) == 0
            && Files.identity(path) == [UInt64(status.st_dev), UInt64(status.st_ino)]
    }

    /// Copies all of the input, and returns the number of bytes. The names are for errors.
    @discardableResult
    static func copy(from input: (Int32, name: String), to output: (Int32, name: String))
        throws(HostError) -> Int
    {
        var buffer = Bytes(repeating: 0, count: 1 << 20)
        var total: Int = 0
        while true {
            let count: Int = unsafe read(input.0, &buffer, 1 << 20)
            if count == 0 { return total }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw Files.failure("cannot read", input.name) }
            do { try FileSystem.write(Bytes(buffer[..<count]), to: output.0, output.name) } catch {
                throw HostError(error.description)
            }
            total += count
        }
    }
}
