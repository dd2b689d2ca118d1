import Basics
import Host
import Keyspace
import MemberFiles

/// The folder of an unfinished conversion.
struct SwapFolder: Sendable {
    let path: String

    init(_ directory: DataDirectory) {
        path = directory.path + "/converting"
    }

    /// The data of the stored plan.
    var snapshot: String { path + "/agreed.snapshot" }
    var replica: String { path + "/replica" }
    private var planPath: String { path + "/plan" }

    /// Nil unless a plan is stored, and its data is whole.
    func plan() throws -> SwapPlan? {
        guard try Files.isPresent(planPath), try Files.isPresent(snapshot) else { return nil }
        let bytes: Bytes = try Files.load(planPath)
        guard let plan = try? SwapPlan(decoding: bytes) else { return nil }
        return try hasData(of: plan) ? plan : nil
    }

    func hasData(of plan: SwapPlan) throws -> Bool {
        do { return try SnapshotFile.status(snapshot).hash == plan.hash } catch {
            guard error.code == .inputOutput else { return false }
            throw error
        }
    }

    /// The snapshot must be synced already.
    func store(_ plan: SwapPlan) throws {
        try Files.save(planPath, plan.encoded(), mode: 0o600)
        try Files.syncFolder(of: path)
    }

    /// A stored plan shows that this member has not voted, so it must be gone for good before the
    /// replica runs.
    func remove() throws {
        guard try Files.isPresent(path) else { return }
        Files.remove(path)
        guard try !Files.isPresent(path) else { throw HostError("cannot remove \(path)") }
        try Files.syncFolder(of: path)
    }
}
