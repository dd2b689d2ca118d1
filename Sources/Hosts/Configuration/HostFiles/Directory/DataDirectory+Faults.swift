import Basics
import Glibc
package import Host
package import Supervisor

/// The files of `martlet fault`, as docs/internals/formats/faults.md describes them. Nothing is
/// synced, because they mean nothing after the supervisor has ended.
extension DataDirectory: FaultFiles {
    private var faultRecordPath: String { path + "/faults.json" }
    private var faultRequestPath: String { path + "/fault-request.json" }

    /// The faults that are set. A record that a killed supervisor has left does not count.
    package func faults() throws(HostError) -> FaultRecord {
        guard hasFaultRecord, RunningSupervisor(lockPath: lockPath) != nil else {
            return FaultRecord()
        }
        let file = StateFile<FaultRecord>(
            decoding: faultRecordPath, formatMax: FaultRecord.formatVersion)
        return try file.get() ?? FaultRecord()
    }

    package var hasFaultRecord: Bool { Files.exists(faultRecordPath) }

    package func save(_ record: FaultRecord) throws {
        try Files.replace(faultRecordPath, with: try JoinCoding.encode(record) + [0x0a])
    }

    package func removeFaultRecord() { Files.remove(faultRecordPath) }

    /// Leaves a request for the supervisor. It is readable by all, because the supervisor may be a
    /// non-root user's while the command runs as root.
    package func submit(_ request: FaultRequest) throws {
        let bytes: Bytes = try JoinCoding.encode(request) + [0x0a]
        try Files.replace(faultRequestPath, with: bytes, mode: 0o644)
    }

    package func takeFaultRequest() -> FaultRequest? {
        guard Files.exists(faultRequestPath) else { return nil }
        let file = StateFile<FaultRequest>(
            decoding: faultRequestPath, formatMax: FaultRequest.formatVersion)
        return removeFaultRequest() ? try? file.get() : nil
    }

    /// Returns whether there was a request. Only the process that removes it may act on it, so a
    /// command that withdraws its request knows that nothing was done.
    @discardableResult
    package func removeFaultRequest() -> Bool { unsafe unlink(faultRequestPath) == 0 }
}
