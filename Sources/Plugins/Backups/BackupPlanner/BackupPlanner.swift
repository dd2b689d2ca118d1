package import Basics
package import Catalogue

/// One piece of work on a repository.
package enum BackupAction: Sendable, Hashable {
    /// Each has its own failure, and pauses after one without holding up the others.
    package enum Step: Sendable, Hashable, CaseIterable {
        case repair, save, drop, verify, prune
    }

    /// Reads a whole repository, and takes its damaged data out of use.
    case repair
    case save
    /// Deletes these backups, and what unfinished ones have left.
    case drop([String])
    case verify(Reading.Scope)
    /// Frees a repository's unused data.
    case prune

    package var step: Step {
        switch self {
        case .repair: .repair
        case .save: .save
        case .drop: .drop
        case .verify: .verify
        case .prune: .prune
        }
    }
}

/// What a server sees beside the catalogue.
package struct BackupSituation: Sendable {
    package var now: WallTime
    /// Seconds on a clock that never steps.
    package var uptime: UInt64
    /// Those of the nodes with a missing volume that are Ready.
    package var readyNodes: Set<String> = []
    /// Whether the newest backup has CAs that the cluster no longer signs with, or is ahead of
    /// a store that was rolled back.
    package var isOutdated: Bool = false
    /// The subjects of the claims that should have a copy, and that a pod has used.
    package var usedClaims: Set<String> = []
    /// The ids of the backups that a user asked for.
    package var requested: Set<String> = []
    /// How long the last backup took.
    package var durationSeconds: UInt64 = 0
    /// Whether the repository's last writer is another server that is still a member.
    package var hasOtherWriter: Bool = false
    /// Whether a server has failed to write the repository since its last backup.
    package var hasFailedWriter: Bool = false

    package init(now: WallTime, uptime: UInt64) { (self.now, self.uptime) = (now, uptime) }
}

/// Decides what one server does next on its repository. It does no IO and reads no clock.
///
/// What it remembers only spaces the work out. A new planner, as after a restart, loses no backup.
package struct BackupPlanner: Sendable {
    private static let day: Int64 = 86_400
    /// How long the other servers leave a due backup to the repository's last writer.
    private static let graceSeconds: UInt64 = 10
    private static let firstRetrySeconds: Int64 = 15

    package private(set) var policy: BackupPolicy
    /// By step: why it last failed, and the uptime from which it is tried again.
    package private(set) var failures: [BackupAction.Step: (message: String, retry: UInt64)] = [:]
    /// The steps that are due whatever the catalogue says.
    private var owed: Set<BackupAction.Step> = []
    private var hasNewSettings: Bool = false
    /// The newest backup, the uptime at which it was first seen, and that at which the next fell
    /// due.
    private var newest: (id: String?, seen: UInt64, due: UInt64?) = (nil, 0, nil)
    /// The claims that it falls short of, and how many backups before it fell short of the same.
    private var lacking: (subjects: [String], repeats: Int) = ([], 0)
    /// Incomplete backups that a retry has replaced, and the one that the next backup would
    /// replace.
    private var retried: Set<String> = []
    private var retrying: String?
    /// By used claim that the newest backup lacks, how many backups have failed to add it.
    private var awaited: [String: Int] = [:]
    /// By step, how often it has failed in a row.
    private var attempts: [BackupAction.Step: Int] = [:]

    package init(_ policy: BackupPolicy) { self.policy = policy }

    /// After a change of the settings, failed steps are tried again at once. A backup is also due,
    /// which shows whether the settings work.
    package mutating func adopt(_ policy: BackupPolicy) {
        (self.policy, hasNewSettings) = (policy, true)
        failures = failures.mapValues { ($0.message, 0) }
    }

    /// Makes a backup due at once, and ends the pauses after failures.
    package mutating func request() {
        owed.insert(.save)
        failures = failures.mapValues { ($0.message, 0) }
    }

    /// The work that is due, the most urgent first. Do one, `note` its result, and ask again.
    package mutating func decide(_ catalogue: Catalogue, _ situation: BackupSituation)
        -> [BackupAction]
    {
        observe(catalogue, uptime: situation.uptime)
        let findings = catalogue.findings
        let isInCharge = policy.everySeconds > 0 && !situation.hasOtherWriter
        retrying = nil
        let isSaving: Bool =
            owed.contains(.save) || policy.everySeconds > 0 && isSaveDue(catalogue, situation)
        var actions: [BackupAction] =
            findings.needsRepair && (isInCharge || isSaving) ? [.repair] : []
        if isSaving { actions.append(.save) }
        if owed.contains(.drop) {
            let old = policy.superfluous(
                in: catalogue, retried: retried, requested: situation.requested)
            actions.append(.drop(old))
        }
        if isInCharge || owed.contains(.drop) || owed.contains(.verify),
            let scope = verification(catalogue, now: situation.now.seconds)
        {
            actions.append(.verify(scope))
        } else {
            owed.remove(.verify)
        }
        if owed.contains(.prune), findings.fault == nil { actions.append(.prune) }
        failures = failures.filter { step, _ in actions.contains { $0.step == step } }
        return actions.filter { failures[$0.step]?.retry ?? 0 <= situation.uptime }
    }

    /// Takes the result of an action.
    ///
    /// - Parameter isFull: whether it failed for lack of room.
    package mutating func note(
        _ action: BackupAction, failure: String?, isFull: Bool = false, uptime: UInt64
    ) {
        if action.step == .save {
            hasNewSettings = false
            if failure == nil || isFull { owed.insert(.drop) }
            if failure == nil { owed.insert(.verify) }
            if isFull { owed.insert(.prune) }
        }
        guard let failure else {
            (failures[action.step], attempts[action.step]) = (nil, nil)
            if action == .save, let retrying { retried.insert(retrying) }
            if action == .save { awaited = awaited.mapValues { $0 + 1 } }
            owed.remove(action.step)
            if case .verify(.slice) = action { owed.insert(.prune) }
            // The data that a repair has taken out returns with the next backup.
            if action == .repair { owed.insert(.save) }
            return
        }
        if action.step == .save, policy.everySeconds == 0 { owed.remove(.save) }
        // The pause doubles up to five minutes, and is long enough for another server to step in.
        let shortest: UInt64 = 2 * Self.graceSeconds
        let longest: UInt64 = policy.everySeconds == 0 ? 300 : min(policy.everySeconds, 300)
        let pause: UInt64 = min(shortest << min(attempts[action.step] ?? 0, 4), longest)
        attempts[action.step, default: 0] += 1
        failures[action.step] = (failure, uptime + max(pause, shortest))
    }

    private mutating func observe(_ catalogue: Catalogue, uptime: UInt64) {
        guard catalogue.items.last?.id != newest.id else { return }
        newest = (catalogue.items.last?.id, uptime, nil)
        let copies: [ClaimCopy] = catalogue.items.last.map(catalogue.copies) ?? []
        let subjects: [String] = copies.filter { !$0.record.outcome.isSound }.map(\.subject)
        lacking = (subjects, subjects == lacking.subjects ? lacking.repeats + 1 : 0)
        retried.formIntersection(catalogue.items.map(\.id))
    }

    private mutating func isSaveDue(_ catalogue: Catalogue, _ situation: BackupSituation) -> Bool {
        guard let last = catalogue.items.last else { return true }
        let age = situation.now.seconds - last.time
        let short = catalogue.copies(in: last).filter(\.fallsShort)
        let isTorn = short.contains { $0.verdict == .flawed && !$0.record.outcome.isSound }
        // A backup from the future, after the clock was set back, does not hold up the next.
        let isDue = age < 0 || age >= policy.everySeconds || situation.hasFailedWriter
        guard !situation.hasOtherWriter else {
            hasNewSettings = false
            newest.due = isDue ? newest.due ?? situation.uptime : nil
            // Servers whose clocks differ would otherwise take turns without a pause.
            let isRested = newest.seen + min(policy.everySeconds, 600) <= situation.uptime
            guard let since = newest.due, isRested || situation.hasFailedWriter else {
                return false
            }
            return since + Self.graceSeconds <= situation.uptime
        }
        if isDue || hasNewSettings || situation.isOutdated { return true }
        if catalogue.damage(of: last) != nil {
            return catalogue.findings.fault == nil && age >= Self.firstRetrySeconds
        }
        let new: Set<String> = situation.usedClaims.subtracting(catalogue.listedSubjects(in: last))
        awaited = Dictionary(uniqueKeysWithValues: new.map { ($0, awaited[$0] ?? 0) })
        // Claims that keep coming must not keep the cluster busy with backups.
        if let tries: Int = awaited.values.min(), age >= Self.firstRetrySeconds << min(tries, 20),
            age / 5 >= situation.durationSeconds
        {
            return true
        }
        // The wait doubles with each retry that gains nothing. Writers pause in vain only once
        // more.
        guard age >= Self.firstRetrySeconds << min(lacking.repeats, 20) else { return false }
        let nodes = short.filter { $0.verdict == .missing }.compactMap(\.record.place?.node)
        let hasWoken: Bool = short.contains { $0.text.contains(VolumeOutcome.wokenVolume) }
        guard
            isTorn && (lacking.repeats == 0 || hasWoken)
                || !situation.readyNodes.isDisjoint(with: nodes)
        else { return false }
        retrying = last.id
        return true
    }

    /// One part a day, the one that has waited longest, and at once any that has waited four weeks.
    private func verification(_ catalogue: Catalogue, now: Int64) -> Reading.Scope? {
        let findings = catalogue.findings
        guard !findings.needsRepair, !catalogue.items.isEmpty else { return nil }
        // Once after each backup: some damage cannot be surveyed, however often that is tried.
        if findings.fault != nil, owed.contains(.verify),
            catalogue.items.contains(where: { !findings.surveyed.contains($0.id) })
        {
            return .structure
        }
        // A time far in the future tells nothing. The clocks of servers may differ by a little.
        func age(_ time: Int64) -> Int64 { time > now + Self.day ? .max : now - time }
        let parts: [(scope: Reading.Scope, age: Int64)] = (0..<Findings.sliceCount).map {
            (.slice($0), age(findings.slices[$0] ?? (findings.firstRead ?? now) - Self.day))
        }
        guard let oldest = parts.max(by: { $0.age < $1.age }), oldest.age >= Self.day else {
            return nil
        }
        let isDaily = findings.lastRead.map(age) ?? .max >= Self.day
        return isDaily || oldest.age >= Int64(Findings.sliceCount) * Self.day ? oldest.scope : nil
    }
}

extension Catalogue {
    /// The claims that had data when this backup was made, whatever became of their copies.
    func listedSubjects(in item: CatalogueItem) -> [String] {
        copies(in: item).filter { $0.verdict != .empty }.map(\.subject)
    }
}
