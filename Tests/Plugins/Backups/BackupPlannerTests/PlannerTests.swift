import BackupPlanner
import Basics
import Catalogue
import Testing

private let start: Int64 = 1_800_000_000
private let (hour, day): (Int64, Int64) = (3_600, 86_400)

/// A backup with one claim for each letter: `s` is saved, `c` changed, `w` woken and `m` missing.
private func item(_ number: Int64, _ states: String = "s", at time: Int64 = start)
    -> CatalogueItem
{
    let records: [BackupContents.Record] = states.enumerated().map {
        .init(
            subject: "claim n/\($0)", place: VolumePlace(node: "a1", name: "v\($0)"),
            outcome: $1 == "m"
                ? .missing("away")
                : VolumeOutcome(
                    state: $1 == "c" ? .changed : .saved,
                    problem: $1 == "w" ? VolumeOutcome.wokenVolume : nil))
    }
    return CatalogueItem(
        id: "\(number)", location: "/\(number)",
        name: BackupName(time: WallTime(seconds: time), series: "s1", revision: number),
        contents: BackupContents(
            mode: .consistent, records: records,
            held: records.filter { $0.outcome.state != .missing }.compactMap(\.place)))
}

private func catalogue(_ states: String...) -> Catalogue {
    Catalogue(
        oldestFirst: states.enumerated().map {
            item(Int64($0) + 1, $1, at: start + Int64($0 + 1 - states.count))
        })
}

/// By default, the backups reach back no further than their count says.
private func dropped(
    _ catalogue: Catalogue, reach: Int64 = 1, keep: Int = 1, retried: Set<String> = [],
    requested: Set<String> = []
) -> [String] {
    var policy = BackupPolicy()
    (policy.keep, policy.reachSeconds) = (keep, UInt64(reach))
    return policy.superfluous(in: catalogue, retried: retried, requested: requested)
}

private func situation(_ seconds: Int64) -> BackupSituation {
    var situation = BackupSituation(
        now: WallTime(seconds: start + seconds), uptime: UInt64(day + seconds))
    situation.readyNodes = ["a1"]
    return situation
}

/// A repository that is thinned after each backup.
private struct Line {
    var backups: [CatalogueItem] = []
    var requested: Set<String> = []

    mutating func add(at seconds: Int64, isComplete: Bool = true) {
        let new = item((backups.last?.revision ?? 0) + 1, isComplete ? "s" : "m", at: seconds)
        backups.append(new)
        let old = dropped(Catalogue(oldestFirst: backups), reach: 56 * day, requested: requested)
        backups.removeAll { old.contains($0.id) }
        #expect(backups.last == new)
    }
}

struct RetentionTests {
    @Test(arguments: 0..<4 as Range<UInt64>)
    func hoursDaysAndEightWeeksAreCovered(seed: UInt64) {
        var (line, random, now) = (Line(), SeededRandom(seed: seed), start)
        while now < start + 80 * day {
            now += Int64.random(in: 1...(now < start + 78 * day ? 12 * hour : hour), using: &random)
            line.add(at: now)
        }
        for (length, count) in [(hour, 24), (day, 14), (7 * day, 8)] as [(Int64, Int64)] {
            let periods = Set(line.backups.map { now / length - $0.time / length })
            #expect(periods.isSuperset(of: 0...count))
        }
        #expect(line.backups.count <= 50)
        #expect(now - line.backups[0].time < 63 * day)
    }

    @Test(arguments: [3_650, -3_650] as [Int64])
    func aClockStepCostsAtMostOneBackupOfEachPeriod(days: Int64) {
        var line = Line()
        for step: Int64 in 0..<280 { line.add(at: start + step * 6 * hour) }
        let before = Set(line.backups)
        line.add(at: start + days * day)
        #expect(before.subtracting(line.backups).count <= 3)
    }

    @Test func aRequestedBackupStaysForTheWholeRetentionWhateverTheClockSays() {
        var line = Line(requested: ["2"])
        for seconds: Int64 in [0, 1] { line.add(at: start + seconds) }
        for days: Int64 in 1...45 { line.add(at: start + days * day) }
        var stepped: Line = line
        stepped.add(at: start + 3_650 * day)
        for days: Int64 in 46...55 { line.add(at: start + days * day) }
        #expect([line, stepped].allSatisfy { $0.backups.contains { $0.id == "2" } })
        for days: Int64 in 56...70 { line.add(at: start + days * day) }
        #expect(!line.backups.contains { $0.id == "2" })
    }

    @Test func anIncompleteBackupDoesNotStandForItsPeriod() {
        var line = Line()
        for step: Int64 in 0..<5 { line.add(at: start + step, isComplete: step > 1) }
        #expect(line.backups.map(\.revision) == [1, 3, 5])
    }

    @Test func theLastCopiesStayAndRetriesDoNotCount() {
        #expect(dropped(catalogue("ss", "ss", "sm", "cm", "mm")) == ["1", "3", "4"])
        #expect(dropped(catalogue("c", "c", "m")) == ["1"])
        #expect(
            dropped(catalogue("s", "s", "s", "m", "m", "m"), keep: 4, retried: ["4", "5"]) == [
                "4", "5",
            ])
        var unknown = catalogue("s", "m", "m")
        unknown.items[0].contents = nil
        #expect(dropped(unknown) == ["2"])
    }

    @Test func aRepositoryKeepsWhatARetryHasReplacedForAnHour() {
        let old = [item(1, "ss", at: 0), item(2, "sc", at: 10)]
        for (time, expected) in [(25, []), (hour + 10, ["2"])] {
            let all = Catalogue(oldestFirst: old + [item(3, "ss", at: time)])
            #expect(dropped(all, reach: 56 * day, retried: ["2"]) == expected)
        }
    }

    @Test func aRepositoryKeepsTheLastCopyOfADeletedClaim() {
        #expect(dropped(catalogue("s", "ss", "ss", "s", "s"), reach: 56 * day) == ["2", "4"])
    }

    @Test func noClockDecides() {
        let items = [item(4, at: 5), item(2, at: 1), item(3, at: 7), item(99)]
        let ordered = Catalogue(items, Findings(), reached: 4, now: WallTime(seconds: 5))
        #expect(dropped(ordered, keep: 2) == ["99", "2"])
        let idle = Catalogue(
            [item(1, at: 1), item(1, at: 999)], Findings(), reached: 1, now: WallTime(seconds: 2))
        #expect(idle.items.map(\.time) == [999, 1])
    }
}

struct PlannerTests {
    private var planner = BackupPlanner(BackupPolicy())

    private mutating func saves(
        _ catalogue: Catalogue, at times: [Int64], hasOtherWriter: Bool = false
    ) -> [Bool] {
        times.map {
            var now = situation($0)
            now.hasOtherWriter = hasOtherWriter
            return planner.decide(catalogue, now).contains(.save)
        }
    }

    @Test mutating func retriesWaitLongerWhileTheyGainNothing() {
        let answers = [
            saves(catalogue("mm"), at: [14, 15]), saves(catalogue("mm", "mm"), at: [29, 30]),
            saves(catalogue("mm", "mm", "sm"), at: [14, 15]),
            saves(catalogue("ss"), at: [hour - 1, hour]),
            saves(catalogue("s", "c"), at: [14, 15]),
            saves(catalogue("s", "c", "c"), at: [hour - 1, -1]),
            saves(catalogue("s", "w", "w"), at: [29, 30]),
        ]
        #expect(Set(answers) == [[false, true]])
    }

    @Test mutating func anotherServerStepsInLate() {
        let late = saves(catalogue("s"), at: [0, hour, hour + 10], hasOtherWriter: true)
        #expect(late == [false, false, true])
    }

    @Test mutating func aNewClaimGetsABackupSoonUnlessBackupsAreSlowOrGainNothing() {
        func isDue(at seconds: Int64, duration: UInt64 = 0) -> Bool {
            var now = situation(seconds)
            (now.usedClaims, now.durationSeconds) = (["claim n/0", "claim n/new"], duration)
            return planner.decide(catalogue("s"), now).contains(.save)
        }
        #expect([14, 15].map { isDue(at: $0) } == [false, true])
        #expect([499, 500].map { isDue(at: $0, duration: 100) } == [false, true])
        planner.note(.save, failure: nil, uptime: 0)
        #expect([29, 30].map { isDue(at: $0) } == [false, true])
    }

    @Test mutating func thePauseAfterAFailureGrowsToFiveMinutes() {
        let pauses: [UInt64?] = (0..<6).map { _ in
            planner.note(.save, failure: "away", uptime: 0)
            return planner.failures[.save]?.retry
        }
        #expect(pauses == [20, 40, 80, 160, 300, 300])
    }

    @Test func healthNamesEachClaimWithItsReasonAndRemedy() {
        let claims: Set<String> = ["claim n/0", "claim n/1", "claim n/new"]
        let health = BackupHealth(catalogue("s", "cmm"), claims: claims, used: claims)
        #expect(health.problems.count == 3)
        #expect(
            health.problems[0].contains("changed during the copy (its last good copy is of 2027"))
        #expect(health.problems[0].contains("martlet.io/backup-pause"))
        #expect(health.problems[1].contains("missing: away (it has no good copy"))
        #expect(health.problems[2].contains("yet: claim n/new"))
    }

    @Test func aCleanSliceDoesNotClearDamageElsewhere() {
        var (known, failed) = (catalogue("s"), Reading(.slice(1), time: start))
        failed.fault = "rot"
        for reading in [
            failed, Reading(.slice(2), time: start), Reading(.backup("1"), time: start),
        ] {
            known.findings.record(reading)
            #expect(known.lastCopies.isEmpty && known.findings.needsRepair)
        }
        known.findings.record(Reading(.everything, time: start + 1))
        #expect(BackupHealth(known).isHealthy)
        #expect(known.findings.readBack(of: "1", made: start) == start + 1)
    }
}
