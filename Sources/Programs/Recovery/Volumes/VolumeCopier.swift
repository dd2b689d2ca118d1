import Backup
import Basics
import Disks
import Host
import Logging
package import Objects
package import PodRuntime
package import Settings
import Supervisor

/// In an agent: copies the node's volumes for a backup, with the commands and the pause that this
/// takes. Nothing stays paused or waits for its second command, however the copy ends.
package final class VolumeCopier: Sendable {
    typealias Emit = (VolumeEvent) throws -> Void

    /// In `storage`, because a reflink needs the same file system.
    private static let scratchPrefix: String = ".backup-"

    let node: String
    private let directory: DataDirectory
    private let pods: NodePods
    private let pauseJournal: String
    private let hookJournal: String
    /// Is held from a group's first command to its last.
    private let turn: Locked<Void> = Locked(())
    private let hasRecovered: Locked<Bool> = Locked(false)

    private var storage: String { pods.storage }

    package init(
        _ directory: DataDirectory, node: String, runtime: any ContainerRuntime,
        pods: @escaping @Sendable () -> [Object]
    ) {
        (self.directory, self.node) = (directory, node)
        self.pods = NodePods(storage: directory.storagePath(node), runtime: runtime, pods: pods)
        pauseJournal = Self.pauseJournal(directory, node: node)
        hookJournal = directory.nodePath(node) + "/backup-commands.json"
    }

    private static func pauseJournal(_ directory: DataDirectory, node: String) -> String {
        directory.nodePath(node) + "/backup-paused"
    }

    /// Resumes the containers that a killed agent left paused. It needs no runtime and no server.
    package static func resumeWriters(_ directory: DataDirectory, node: String) async {
        do {
            try await onThread {
                try WriterPause.recover(journal: pauseJournal(directory, node: node))
            }
        } catch {
            Logger.process.warning("cannot resume the containers that a backup paused: \(error)")
        }
    }

    /// Runs the commands that a killed agent still owed, and removes its copies.
    package func recover() async {
        do { try await onThread { try self.recoverOnce() } } catch {
            Logger.process.warning("cannot finish an interrupted backup: \(error)")
        }
    }

    private func recoverOnce() throws {
        try hasRecovered.withLock { isDone in
            if !isDone { try finishInterruptedCopy() }
            isDone = true
        }
    }

    private func finishInterruptedCopy() throws {
        if let text: String = try Files.readTextIfPresent(hookJournal) {
            // Only a power cut damages it, and that has ended the containers.
            let owed: [VolumeUser.Hook] = (try? JoinCoding.decode(Bytes(text.utf8))) ?? []
            for problem in owed.compactMap(pods.run) { Logger.process.warning(problem) }
            Files.remove(hookJournal)
        }
        for name in try Files.entriesIfPresent(storage) where name.hasPrefix(Self.scratchPrefix) {
            Files.remove("\(storage)/\(name)")
        }
    }

    /// Blocks. An error of `emit` or of `check`, which is called often, ends the work.
    func copy(_ mode: VolumeMode, check: @escaping () throws -> Void, emit: Emit) throws {
        try recoverOnce()
        let all: [VolumeUser] = try pods.users()
        for group in VolumeUser.groups(of: try Files.volumeNames(in: storage), users: all) {
            // Pods may have come and gone during the earlier groups.
            let users: [VolumeUser] = try pods.users().filter {
                !$0.volumes.isDisjoint(with: group)
            }
            let isWritten: Bool = users.flatMap(\.containers).contains { !$0.written.isEmpty }
            if mode == .consistent, isWritten {
                try copyAtOneInstant(group, users, check: check, emit: emit)
            } else {
                try copyLive(group, users, problems: [], emit: emit)
            }
        }
    }

    /// A failure of the second command is reported with the last volume.
    private func copyLive(
        _ group: [String], _ users: [VolumeUser], problems: [String], emit: Emit
    ) throws {
        var last: VolumeOutcome?
        let events: VolumeEvent.Source = VolumeEvent.live(group, in: storage)
        let late: [String] = try withHooks(of: users) { early in
            while let event: VolumeEvent = try events() {
                if let outcome: VolumeOutcome = last.take() { try emit(.end(outcome)) }
                guard case .end(let outcome) = event else {
                    try emit(event)
                    continue
                }
                last = outcome.adding(problems + early)
            }
        }
        if let last { try emit(.end(last.adding(late))) }
    }

    private func copyAtOneInstant(
        _ group: [String], _ users: [VolumeUser], check: @escaping () throws -> Void, emit: Emit
    ) throws {
        let scratch: String = "\(storage)/\(Self.scratchPrefix)\(UInt64.random(in: 0 ... .max))"
        var claim: DiskClaim?
        func discard() {
            Files.remove(scratch)
            claim.take()?.release()
        }
        defer { discard() }
        var trees: [StagedTree] = []
        var outcomes: [VolumeOutcome] = []
        do {
            let room = try DiskClaim(.backup, in: storage, host: directory.path)
            claim = room
            defer { room.settle() }
            let progress: StagedTree.Progress = { bytes, files in
                try check()
                if bytes + files > 0 { try room.take(UInt64(bytes), files: UInt64(files)) }
            }
            trees = try group.map { name in
                try Files.makeDirectories("\(scratch)/\(name)")
                return try StagedTree(folder: storage, name: name, scratch: "\(scratch)/\(name)")
            }
            for tree in trees { try tree.refresh(isLast: false, progress: progress) }
            let late: [String] = try withHooks(of: users, pauses: true) { early in
                for tree in trees { try tree.refresh(isLast: false, progress: progress) }
                outcomes = try finish(trees, users, progress).map { $0.adding(early) }
            }
            outcomes = outcomes.map { $0.adding(late) }
        } catch {
            discard()
            try check()
            let problem: String = "no copy as of one instant could be made: \(error)"
            return try copyLive(group, users, problems: [problem], emit: emit)
        }
        for (name, (tree, outcome)) in zip(group, zip(trees, outcomes)) {
            let events: VolumeEvent.Source = VolumeEvent.volume(name) {
                (tree.entries(), { outcome })
            }
            while let event: VolumeEvent = try events() { try emit(event) }
        }
    }

    /// The last refresh, with the writers paused. If time runs out, it is done while they run.
    private func finish(
        _ trees: [StagedTree], _ users: [VolumeUser], _ progress: StagedTree.Progress
    ) throws -> [VolumeOutcome] {
        func refresh(_ progress: StagedTree.Progress) throws -> [Bool] {
            for tree in trees { try tree.refresh(isLast: true, progress: progress) }
            return try trees.map { try $0.hasChanged(progress: progress) }
        }
        let limit: Duration = users.map(\.pauseMax).min() ?? VolumeUser.defaultPause
        let writers: [WriterPause.Target] = try pods.writers(among: users)
        do {
            PodPauses.process.begin(users.map(\.uid))
            defer { PodPauses.process.end() }
            let pause = try WriterPause(journal: pauseJournal, limit: limit)
            defer { pause.end() }
            let start: MonotonicTime = .now()
            try pause.stop(writers)
            let changes: [Bool] = try refresh { bytes, files in
                try pause.check()
                try progress(bytes, files)
            }
            try pause.check()
            let paused: UInt64 = MonotonicTime.now().milliseconds(since: start)
            return changes.map { hasChanged in
                hasChanged
                    ? VolumeOutcome(state: .changed, problem: "it was written during the pause")
                    : VolumeOutcome(state: .saved, pauseMilliseconds: paused)
            }
        } catch is WriterPause.Expired {
            let problem: String = "a pause of \(limit.wholeMilliseconds) ms was too short"
            return try refresh(progress).map { _ in VolumeOutcome(state: .changed, problem: problem)
            }
        }
    }

    /// Runs `body` between the users' commands, and tells it what went wrong so far. The second
    /// command runs even if the first or `body` fails. Returns what went wrong with the second.
    private func withHooks(
        of users: [VolumeUser], pauses: Bool = false, _ body: ([String]) throws -> Void
    ) throws -> [String] {
        let invalid: [String] = users.compactMap(\.problem)
        let (before, after) = (users.compactMap(\.before), users.compactMap(\.after))
        guard pauses || !before.isEmpty || !after.isEmpty else {
            try body(invalid)
            return []
        }
        return try turn.withLock { _ in
            do {
                if !after.isEmpty { try Files.replace(hookJournal, with: JoinCoding.encode(after)) }
            } catch {
                try body(invalid + ["the pods' commands did not run: \(error)"])
                return []
            }
            let result = Result { try body(invalid + before.compactMap(pods.run)) }
            let problems: [String] = after.compactMap(pods.run)
            Files.remove(hookJournal)
            try result.get()
            return problems
        }
    }
}
