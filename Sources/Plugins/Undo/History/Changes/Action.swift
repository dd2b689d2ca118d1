import Basics
import Journal
import Rewinding

/// The writes of one command, such as a `kubectl apply` or a Helm upgrade.
struct Action: Sendable {
    /// The longest pause inside a run that the client names, or that Helm's record shows.
    static let longPauseSeconds: Int64 = 900
    /// The longest pause between Helm's writes to a release before or after such a run.
    static let shortPauseSeconds: Int64 = 10

    /// Who may share an action.
    struct Client: Hashable, Sendable {
        let user: String
        let session: Int64?
        let manager: String

        init(_ author: JournalEntry.Author) {
            (user, session) = (author.user, author.session?.id)
            // Helm writes its records as `Helm` and the objects as `helm`.
            manager = session == nil ? author.manager.lowercased() : ""
        }

        /// Whether it is known to make actions of several commits.
        var hasRuns: Bool { session != nil || manager.contains("helm") }
    }

    /// Oldest first, and never empty.
    private(set) var writes: [ClientWrite] = []
    /// Helm's record of this run, as it was while the run went on.
    private(set) var record: HelmRecord?
    /// Whether that record is still pending.
    private(set) var isRunning: Bool = false
    private var hooks: HelmHooks?
    private var keys: Set<Bytes> = []

    var first: ClientWrite { writes[0] }
    var last: ClientWrite { writes[writes.count - 1] }

    var command: String {
        if let record { return "helm \(record.verb ?? "") \(record.name)" }
        let given: String = first.author.session?.command ?? ""
        return given.isEmpty ? first.author.manager : given
    }

    /// The writes of each object, in the order of their first ones.
    var writesByObject: [[ClientWrite]] {
        var places: [Bytes: Int] = [:]
        var result: [[ClientWrite]] = []
        for write in writes {
            let place: Int = places[write.subject.key] ?? result.count
            if place == result.count { result.append([]) }
            places[write.subject.key] = place
            result[place].append(write)
        }
        return result
    }

    func reaches(_ write: ClientWrite, within seconds: Int64) -> Bool {
        writes.last.map { write.time <= $0.time.adding(seconds: seconds) } ?? false
    }

    func hasHook(_ write: ClientWrite) -> Bool { hooks.map(write.isListed) ?? false }

    /// For Helm's write to the same release while no run is known to go on. An uninstall ends by
    /// deleting the records, and a run's record may lie outside the part of the history at hand.
    func continues(with write: ClientWrite) -> Bool {
        guard reaches(write, within: Self.shortPauseSeconds) else { return false }
        guard let record else { return !keys.contains(write.subject.key) }
        return record.verb == "uninstall" && write.record != nil && write.isDeletion
    }

    mutating func add(_ write: ClientWrite) {
        writes.append(write)
        keys.insert(write.subject.key)
        guard let written: HelmRecord = write.record, write.author.session == nil else { return }
        if record == nil, written.verb != nil, !write.isDeletion {
            (record, hooks, isRunning) = (written, write.hooks, true)
        } else if written.version == record?.version, written.verb == nil || write.isDeletion {
            isRunning = false
        }
    }
}
