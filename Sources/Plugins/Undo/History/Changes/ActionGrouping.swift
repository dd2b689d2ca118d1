import Basics
import Journal
import Kinds
import Objects
import Rewinding

extension Action {
    /// Both the writes and the result are oldest first.
    static func group(_ writes: [ClientWrite]) -> [Action] {
        var clients: [Client: ActionGrouping] = [:]
        for write in writes { clients[Client(write.author), default: ActionGrouping()].add(write) }
        return clients.values.flatMap(\.actions).filter { !$0.writes.isEmpty }
            .sorted { $0.first.revision < $1.first.revision }
    }
}

/// Sorts the writes of one client into actions.
///
/// A write joins an action only by a recorded link: the same commit, the same session, or the same
/// Helm release. A pause can end an action, but being close in time never joins two writes.
private struct ActionGrouping {
    /// How many runs of Helm may overlap.
    private static let overlapMax: Int = 256

    /// Those that have become part of another one are empty. The other members are indices into it.
    private(set) var actions: [Action] = []
    private var previous: Int?
    /// By release, its latest action.
    private var releases: [String: Int] = [:]
    /// The runs of Helm that have not ended.
    private var running: Set<Int> = []
    /// By name, the write of a namespace that an installation may follow.
    private var namespaces: [String: Int] = [:]

    mutating func add(_ write: ClientWrite) {
        running = running.filter { actions[$0].reaches(write, within: Action.longPauseSeconds) }
        let index = linkedAction(of: write) ?? begin(with: write)
        actions[index].add(write)
        previous = index
        if actions[index].isRunning { running.insert(index) } else { running.remove(index) }
        if running.count > Self.overlapMax, let oldest = running.min() { running.remove(oldest) }
    }

    private func linkedAction(of write: ClientWrite) -> Int? {
        guard let previous else { return nil }
        if write.start == actions[previous].last.start { return previous }
        if write.author.session != nil {
            return actions[previous].reaches(write, within: Action.longPauseSeconds)
                ? previous : nil
        }
        guard !write.startsHelmRun else { return nil }
        let own: Int? = write.release.flatMap { releases[$0] }
        if let own, running.contains(own) { return own }
        // If two runs list the same hook, nothing says which of them wrote it.
        let owners = running.filter { actions[$0].hasHook(write) }
        if !owners.isEmpty { return owners.count == 1 ? owners.first : nil }
        guard let own, write.isByHelm, actions[own].continues(with: write) else { return nil }
        return own
    }

    private mutating func begin(with write: ClientWrite) -> Int {
        let index: Int = actions.count
        var action = Action()
        if write.startsHelmRun, let record = write.record, write.author.session == nil {
            for earlier in takePreparations(for: record, write) { action.add(earlier) }
        }
        actions.append(action)
        if write.isByHelm, let release = write.release {
            // A run that was killed leaves its record pending.
            if let old = releases.updateValue(index, forKey: release) { running.remove(old) }
        } else if write.subject.kind == .namespace, write.isByHelm, !write.isDeletion {
            namespaces[write.subject.name] = index
        }
        return index
    }

    /// Before Helm writes a run's record, it creates the namespace that the record names, and
    /// deletes the records beyond `--history-max`. An uninstall first clears its first hook away.
    private mutating func takePreparations(for record: HelmRecord, _ write: ClientWrite)
        -> [ClientWrite]
    {
        var found: [Int] = []
        if record.verb == "install",
            let home = namespaces.removeValue(forKey: record.place.namespace)
        {
            found.append(home)
        }
        if let old = releases[record.release], actions[old].record == nil,
            actions[old].writes.allSatisfy({ $0.record?.version ?? .max < record.version })
        {
            found.append(old)
        }
        if record.verb == "uninstall", let hooks = write.hooks {
            found += actions.indices.suffix(Self.overlapMax).filter {
                actions[$0].writes.count == 1 && actions[$0].first.isDeletion
                    && actions[$0].first.isListed(in: hooks)
            }
        }
        return found.filter { actions[$0].reaches(write, within: Action.shortPauseSeconds) }
            .flatMap { exchange(&actions[$0], with: Action()).writes }
            .sorted { $0.revision < $1.revision }
    }
}
