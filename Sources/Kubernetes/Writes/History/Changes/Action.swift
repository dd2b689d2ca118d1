import Basics
import Journal
import Rewinding

/// The writes of one command, such as a `kubectl apply` or a Helm upgrade.
struct Action: Sendable {
    /// The longest pause inside a run that the client names, or that Helm's record shows.
    static let longPauseSeconds: Int64 = 900
    /// The longest pause between the writes of any other client.
    private static let shortPauseSeconds: Int64 = 2
    /// How many runs of one client may overlap.
    private static let overlapMax: Int = 32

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
    }

    /// Oldest first, and never empty.
    private(set) var writes: [ClientWrite] = []
    /// Helm's record of this run, as it was while the run went on.
    private(set) var record: HelmRecord?
    private var isOpen: Bool = false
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

    /// Both the writes and the result are oldest first.
    static func group(_ writes: [ClientWrite]) -> [Action] {
        var actions: [Action] = []
        var byClient: [Client: [Int]] = [:]
        for write in writes {
            let client = Client(write.author)
            let recent: [Int] = Array(byClient[client]?.suffix(overlapMax).reversed() ?? [])
            let found: Int? = recent.first { actions[$0].takes(write, isLatest: $0 == recent[0]) }
            if found == nil {
                byClient[client, default: []].append(actions.count)
                actions.append(Action())
            }
            actions[found ?? actions.count - 1].add(write)
        }
        return actions
    }

    private func takes(_ write: ClientWrite, isLatest: Bool) -> Bool {
        if write.start == last.start { return true }
        let isNear: Bool = write.time <= last.time.adding(seconds: Self.shortPauseSeconds)
        let isInReach: Bool = write.time <= last.time.adding(seconds: Self.longPauseSeconds)
        if write.author.session != nil { return isInReach }
        guard let record else { return isLatest && isNear && !keys.contains(write.subject.key) }
        guard write.release ?? record.release == record.release else { return false }
        // A run that was killed leaves its record pending.
        let startsRun: Bool = write.record?.verb != nil && write.record?.status != record.status
        if isOpen { return isInReach && !startsRun && !(write.record != nil && write.isCreation) }
        return isNear && record.verb == "uninstall" && write.record != nil && write.isDeletion
    }

    private mutating func add(_ write: ClientWrite) {
        writes.append(write)
        keys.insert(write.subject.key)
        guard let written: HelmRecord = write.record, write.author.session == nil else { return }
        if record == nil, written.verb != nil, !write.isDeletion {
            (record, isOpen) = (written, true)
        } else if written.version == record?.version, written.verb == nil || write.isDeletion {
            isOpen = false
        }
    }
}
