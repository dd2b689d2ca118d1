import Basics
package import Configuration
import Glibc
import Host
package import HostFiles
package import HostPlan
package import Supervisor

/// Keeps a supervisor's `RunRecord` current. Once the cluster is ready, all but its obstacles
/// and nodes belong to `start`.
package final class RunReporter {
    private var record: RunRecord
    private let notify: Notify
    private var hasWarned: Bool = false
    private var directory: DataDirectory { record.specification.directory }

    /// For the process that has just taken the directory's lock.
    package init(beginning specification: HostSpecification, notify: @escaping Notify) {
        self.notify = notify
        record = RunRecord(holder: getpid(), specification: specification)
        record.checksums = specification.fileChecksums()
        Files.remove(directory.runRecordPath)
        save()
    }

    /// For the supervisor of an isolated cluster. Nil if its keeper could write no record.
    init?(continuingIn directory: DataDirectory, notify: @escaping Notify) throws {
        guard let begun = try directory.runRecord.get() else { return nil }
        (record, self.notify) = (begun, notify)
    }

    func note(_ obstacles: [Obstacle]) {
        guard obstacles != record.obstacles else { return }
        if record.isReady {
            guard let saved: RunRecord = savedRecord else { return }
            record = saved
        }
        record.obstacles = obstacles
        save()
    }

    func note(nodes: [String]) {
        guard let saved: RunRecord = savedRecord else { return }
        record = saved
        record.nodes = nodes
        save()
    }

    func noteReady(_ applied: HostSpecification, nodes: [String], failures: [HostPlan.Failure]) {
        if applied.local != nil { record.nodes = nodes }
        record.conclude(applied, failures: failures)
        save()
    }

    func end() {
        if savedRecord != nil { Files.remove(directory.runRecordPath) }
    }

    /// Nil if the folder has been replaced by another cluster's.
    private var savedRecord: RunRecord? {
        guard case .present(let found) = directory.runRecord, found.holder == record.holder else {
            return nil
        }
        return found
    }

    /// A full disk must not end the cluster, and no record is better than an outdated one.
    private func save() {
        do { try directory.save(record) } catch {
            Files.remove(directory.runRecordPath)
            if !exchange(&hasWarned, with: true) { notify(.warning("\(error)")) }
        }
    }
}

extension HostSpecification {
    /// See `RunRecord.checksums`. A file that cannot be read has none, and so counts as changed.
    func fileChecksums() -> [String: UInt32] {
        var paths: [String: String] = [:]
        paths["audit-policy-file"] = kubernetes.access.auditPolicyPath
        paths["admission-control-config-file"] = kubernetes.access.admissionPath
        paths["service-account-signing-key-file"] = kubernetes.access.signingKeyPath
        paths["scheduler-config"] = kubernetes.schedulerFile
        return paths.compactMapValues { path -> UInt32? in
            guard let bytes: Bytes = try? Files.load(path) else { return nil }
            return CRC32C.checksum(bytes)
        }
    }
}

extension DataDirectory {
    var runRecordPath: String { path + "/running.json" }

    package var runRecord: StateFile<RunRecord> {
        StateFile(decoding: runRecordPath, formatMax: RunRecord.formatVersion)
    }

    /// Nothing is synced, because the record means nothing after the machine has restarted.
    func save(_ record: RunRecord) throws {
        try Files.replace(runRecordPath, with: try JoinCoding.encode(record) + [0x0a])
    }
}
