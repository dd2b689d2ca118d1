import Basics
import Controllers
import Documents
import Kinds
import Objects
import Testing
import Views

/// The clock starts at 08:00 UTC, in minute 30000000.
struct CronJobTests {
    private var cluster = TestCluster.workloads()
    private var minutes: [Int] { cluster.names(.job).compactMap { Int($0.suffix(5)) } }

    private mutating func create(_ schedule: JSON, _ spec: JSON) {
        var spec = spec
        spec["schedule"] = schedule
        spec["jobTemplate"] = Samples.job([:])
        cluster.create(.cronJob, ["metadata": ["name": "tick"], "spec": spec])
        cluster.settle()
    }

    @Test(arguments: [("Allow", [1, 2, 3]), ("Forbid", [1]), ("Replace", [3])])
    mutating func concurrency(policy: String, expected: [Int]) {
        create("* * * * *", ["concurrencyPolicy": .string(policy)])
        cluster.wait(seconds: 200)
        #expect(minutes == expected)
        #expect(cluster.all(.cronJob)[0].status["active"]?.elements.count == expected.count)
    }

    @Test mutating func aJobInAnotherNamespaceDoesNotCount() {
        create("* * * * *", ["concurrencyPolicy": "Forbid"])
        var job = BatchV1.Job(Samples.job(["suspend": true]))
        job.metadata.name = "foreign"
        job.metadata.finalizers = ["example.com/keep"]
        job.metadata.annotations = ["batch.kubernetes.io/cronjob-scheduled-timestamp": "now"]
        let owner = OwnerReference(controller: cluster.all(.cronJob)[0])
        job.metadata.ownerReferences = [.init(owner.json)]
        cluster.create(.job, job.json, in: "other")
        cluster.wait(seconds: 61)
        #expect(minutes == [1])
    }

    @Test mutating func historyIsLimited() {
        create("* * * * *", ["successfulJobsHistoryLimit": 2])
        for _ in 0..<4 {
            cluster.wait(seconds: 61)
            cluster.end(cluster.activePods.first, code: 0)
            cluster.settle()
        }
        #expect(minutes == [3, 4] && cluster.all(.pod).count == 2)
        let status = BatchV1.CronJob(cluster.all(.cronJob)[0]).status
        #expect(status.lastSuccessfulTime?.seconds == cluster.now.seconds && status.active.isEmpty)
    }

    @Test mutating func onlyTheLastMissedTimeRunsAndOnlyBeforeItsDeadline() {
        create(
            "0 14 * * *",
            ["timeZone": "Asia/Kolkata", "suspend": true, "startingDeadlineSeconds": 60])
        cluster.wait(seconds: 2 * 86400)
        cluster.setSpec(.cronJob, "tick", "suspend", false)
        #expect(minutes.isEmpty && cluster.events.last?.hasPrefix("MissSchedule") == true)
        cluster.setSpec(.cronJob, "tick", "startingDeadlineSeconds", nil)
        #expect(minutes == [1470])
    }

    @Test(arguments: ["soon", "0 0 31 2 *"])
    mutating func aStoredBadScheduleIsNamed(schedule: String) {
        create("@daily", [:])
        var stored = cluster.all(.cronJob)[0]
        stored.spec["schedule"] = .string(schedule)
        cluster.put(stored)
        cluster.settle()
        #expect(cluster.events.last?.contains(schedule) == true)
    }

    @Test(arguments: ["*/7 3-5 * * *", "0 6,16 * * 1-5", "@every 100m"])
    func theSearchAgreesWithStepping(schedule: String) throws {
        let timetable = try #require(CronTimetable(schedule, zone: nil))
        var random = SeededRandom(seed: 3)
        for _ in 0..<10 {
            let start = WallTime(seconds: 1_800_000_000 + Int64(random.below(600_000)))
            let now = start.adding(seconds: Int64(random.below(200_000)))
            var last: WallTime?
            while let next = timetable.next(after: last ?? start), next <= now { last = next }
            #expect(timetable.latest(after: start, now: now) == last)
        }
    }
}
