import Basics
import Dispatch
import Host
import HostFiles
import Logging
import Supervisor

/// Runs the commands that pods name for the time before and after a copy. All calls block.
struct BackupCommands: Sendable {
    /// What went wrong, each with the volumes of its pod.
    struct Problems {
        fileprivate var all: [(volumes: Set<String>, text: String)] = []

        func concerning(_ group: [String]) -> [String] {
            all.filter { !$0.volumes.isDisjoint(with: group) }.map(\.text)
        }

        fileprivate func adding(_ users: [VolumeUser], _ find: (VolumeUser) -> String?) -> Self {
            Problems(all: all + users.compactMap { user in find(user).map { (user.volumes, $0) } })
        }
    }

    private let pods: NodePods
    private let journal: String
    /// Is held from a group's first command to its last.
    private let turn: Locked<Void> = Locked(())

    init(pods: NodePods, journal: String) { (self.pods, self.journal) = (pods, journal) }

    /// Runs the commands that a killed agent still owed.
    func recover() throws {
        guard let text: String = try Files.readTextIfPresent(journal) else { return }
        // Only a power cut damages it, and that has ended the containers.
        let owed: [VolumeUser.Hook] = (try? JoinCoding.decode(Bytes(text.utf8))) ?? []
        for problem in owed.compactMap(pods.run) { Logger.process.warning(problem) }
        Files.remove(journal)
    }

    /// Runs `body` between the users' commands, and tells it what went wrong so far. The second
    /// command runs even if the first or `body` fails. Returns what went wrong with the second.
    ///
    /// - Parameter round: is set if `body` pauses pods.
    func around(
        _ users: [VolumeUser], in round: PauseRound? = nil, _ body: (Problems) throws -> Void
    ) throws -> Problems {
        let invalid: Problems = Problems().adding(users) { $0.problem }
        let commanding: [VolumeUser] = users.filter { $0.before != nil || $0.after != nil }
        guard round != nil || !commanding.isEmpty else {
            try body(invalid)
            return Problems()
        }
        try round?.waitToTakeTurn()
        return try turn.withLock { _ in
            try round?.meet(at: .hasTurn)
            do {
                let owed: [VolumeUser.Hook] = users.compactMap(\.after)
                if !owed.isEmpty { try Files.replace(journal, with: JoinCoding.encode(owed)) }
            } catch {
                try body(
                    invalid.adding(commanding) { _ in "the pod's commands did not run: \(error)" })
                return Problems()
            }
            let result = Result { try body(run(commanding, after: invalid) { $0.before }) }
            let late: Problems = run(commanding, after: Problems()) { $0.after }
            Files.remove(journal)
            try result.get()
            return late
        }
    }

    /// Runs the commands at once, because one pod may hold a lock until all have finished. Pods
    /// that share a volume take turns, since they may write the same dump.
    private func run(
        _ users: [VolumeUser], after earlier: Problems,
        _ command: @escaping @Sendable (VolumeUser) -> VolumeUser.Hook?
    ) -> Problems {
        let (failures, running) = (Locked<[String: String]>([:]), DispatchGroup())
        for group in VolumeUser.groups(of: Array(Set(users.flatMap(\.volumes))), users: users) {
            running.enter()
            startThread("backup-command") {
                for user in users.using(group) {
                    let failure: String? = command(user).flatMap(pods.run)
                    failures.withLock { $0[user.uid] = failure }
                }
                running.leave()
            }
        }
        running.wait()
        return earlier.adding(users) { user in failures.withLock { $0[user.uid] } }
    }
}
