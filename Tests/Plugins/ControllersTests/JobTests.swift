import Basics
import Controllers
import Documents
import Kinds
import Objects
import Testing
import Views

struct JobTests {
    private var cluster = TestCluster.workloads()
    private var status: BatchV1.JobStatus { .init(cluster.get(.job, "work")?.status ?? .null) }
    private var failure: String? { cluster.reason(.job, "work", "Failed") }
    private var success: String? { cluster.reason(.job, "work", "Complete") }

    private mutating func create(_ spec: JSON, restart: JSON = "Never") {
        cluster.create(.job, Samples.job(spec, restart: restart))
        cluster.converge()
    }

    private mutating func end(_ prefix: String = "", code: Int64, condition: JSON = "Other") {
        let pod = cluster.activePods.first { $0.name.hasPrefix(prefix) }
        cluster.end(pod, code: code, condition: condition)
        cluster.converge()
    }

    @Test mutating func completesAndExpires() {
        create(["completions": 3, "parallelism": 2, "ttlSecondsAfterFinished": 30])
        for active: Int64 in [2, 2, 1] {
            #expect(status.active == active && status.ready == active)
            end(code: 0)
        }
        cluster.wait(seconds: 29)
        #expect(success == "CompletionsReached" && status.succeeded == 3)
        #expect(cluster.all(.pod).flatMap(\.finalizers).isEmpty)
        cluster.wait(seconds: 2)
        #expect(cluster.all(.job).isEmpty && cluster.all(.pod).isEmpty)
    }

    @Test mutating func aWorkQueueStartsNothingAfterASuccess() {
        create(["parallelism": 2])
        end(code: 0)
        #expect(status.active == 1 && success == nil)
        end(code: 1)
        #expect(success == "CompletionsReached" && status.failed == 1)
    }

    @Test mutating func failuresBackOffUntilTheLimit() {
        create(["backoffLimit": 2])
        for delay: Int64 in [10, 20] {
            end(code: 1)
            cluster.wait(seconds: delay - 1)
            #expect(status.active == 0)
            cluster.wait(seconds: 2)
        }
        end(code: 1)
        #expect(failure == "BackoffLimitExceeded" && status.failed == 3)
    }

    @Test mutating func restartsCountAgainstTheLimit() {
        create(["backoffLimit": 2], restart: "OnFailure")
        var pod = cluster.activePods[0]
        pod.status["containerStatuses"] = [["name": "main", "restartCount": 2]]
        cluster.put(pod)
        cluster.converge()
        #expect(failure == "BackoffLimitExceeded")
    }

    @Test mutating func suspensionStopsPodsAndTheDeadline() {
        create(["activeDeadlineSeconds": 60])
        cluster.setSpec(.job, "work", "suspend", true)
        cluster.converge()
        cluster.wait(seconds: 100)
        #expect(cluster.all(.pod).isEmpty && status.failed == 0 && status.startTime == nil)
        cluster.setSpec(.job, "work", "suspend", false)
        cluster.converge()
        cluster.wait(seconds: 61)
        #expect(failure == nil && status.terminating == 1)
        cluster.converge()
        #expect(failure == "DeadlineExceeded" && status.failed == 1)
    }

    @Test mutating func theFirstMatchingFailureRuleApplies() {
        let ignore: JSON = ["action": "Ignore", "onPodConditions": [["type": "DisruptionTarget"]]]
        let fail: JSON = [
            "action": "FailJob", "onExitCodes": ["operator": "NotIn", "values": [1]],
        ]
        create(["podFailurePolicy": ["rules": [ignore, fail]]])
        end(code: 137, condition: "DisruptionTarget")
        cluster.wait(seconds: 11)
        end(code: 1)
        cluster.wait(seconds: 21)
        end(code: 42)
        #expect(failure == "PodFailurePolicy" && status.failed == 2)
    }

    @Test mutating func anIndexKeepsItsFailureCountWhenItsPodIsDeleted() {
        create([
            "completionMode": "Indexed", "completions": 3, "parallelism": 2,
            "backoffLimitPerIndex": 1,
        ])
        end("work-1-", code: 1)
        cluster.delete(.pod, cluster.names(.pod)[1])
        end("work-0-", code: 0)
        cluster.wait(seconds: 11)
        end("work-1-", code: 1)
        end("work-2-", code: 0)
        #expect(failure == "FailedIndexes" && status.failed == 2)
        #expect(status.completedIndexes == "0,2" && status.failedIndexes == "1")
    }

    @Test mutating func aPodHeldForItsIndexDoesNotKeepTheNamespace() {
        create(["completionMode": "Indexed", "completions": 1, "backoffLimitPerIndex": 2])
        cluster.delete(.namespace, "default", in: "")
        cluster.converge()
        #expect(cluster.all(.pod).isEmpty && cluster.all(.job).isEmpty)
    }

    @Test mutating func aSuccessPolicyStopsTheRest() {
        let rule: JSON = ["succeededIndexes": "1-3", "succeededCount": 2]
        create([
            "completionMode": "Indexed", "completions": 2_000_000_000, "parallelism": 4,
            "successPolicy": ["rules": [rule]],
        ])
        for index in [0, 1, 3] { end("work-\(index)-", code: 0) }
        #expect(success == "SuccessPolicy" && status.failed == 0 && cluster.activePods.isEmpty)
    }

    @Test(arguments: ["Failed", "TerminatingOrFailed"])
    mutating func replacementFollowsThePolicy(policy: String) {
        create(["podReplacementPolicy": .string(policy)])
        cluster.delete(.pod, cluster.names(.pod)[0])
        cluster.settle()
        #expect(status.active == 0)
        cluster.wait(seconds: 11)
        #expect(status.active == (policy == "Failed" ? 0 : 1) && status.terminating == 1)
        cluster.delete(.job, "work")
        cluster.converge()
        #expect(cluster.all(.pod).isEmpty)
    }

    @Test mutating func aDeletedPodWithoutANodeFails() {
        cluster.create(.job, Samples.job(["podReplacementPolicy": "Failed"]))
        cluster.settle()
        cluster.delete(.pod, cluster.names(.pod)[0])
        cluster.settle()
        cluster.wait(seconds: 11)
        #expect(status.failed == 1 && status.active == 1 && status.terminating == 0)
    }

    @Test mutating func anotherManagersJobIsLeftAlone() {
        create(["managedBy": "example.com/queue"])
        #expect(cluster.all(.pod).isEmpty && status.startTime == nil)
    }

    /// Admission drops the status together with any rejected write.
    @Test(arguments: [UInt64(1), 2, 3])
    mutating func countsAreExactWhenPlansCommitInPart(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let mode: JSON = seed == 2 ? "Indexed" : "NonIndexed"
        create(["completions": 8, "parallelism": 3, "backoffLimit": 99, "completionMode": mode])
        var ended: [Int64] = [0, 0]
        for _ in 0..<300 where success == nil {
            if let pod = cluster.activePods.randomElement(using: &random) {
                let code = random.below(2)
                ended[code] += 1
                cluster.end(pod, code: Int64(code))
                cluster.delete(.pod, pod.name)
            }
            // Past any back-off.
            cluster.now = cluster.now.adding(seconds: 601)
            let before = cluster.all(.job)[0]
            var steps = 0
            while cluster.all(.job)[0] == before, steps < 1000, cluster.step() { steps += 1 }
            cluster.check = nil
            if random.chance(1, in: 2) { cluster.put(before) }
        }
        #expect(success != nil && [status.succeeded, status.failed] == ended && ended[0] == 8)
    }

    @Test func completionIndexesAgreeWithASet() {
        var random = SeededRandom(seed: 1)
        var indexes = CompletionIndexes("x,9-2,38-9223372036854775807", below: 40)
        var plain: Set<Int64> = [38, 39]
        for _ in 0..<80 {
            let index = Int64(random.below(40))
            plain.insert(index)
            indexes.insert(index)
            indexes = CompletionIndexes(indexes.description, below: 40)
            #expect(Set((0...40).filter { indexes.contains($0) }) == plain)
            #expect(indexes.count == Int64(plain.count))
            #expect(!plain.contains(indexes.firstAbsent(from: index)))
        }
    }

    @Test func theOldestFinishedPodsAreCollected() {
        var small = TestCluster([FinishedPodCollector(limit: 2)])
        for name in ["running", "c", "b", "a"] {
            let pod = small.create(.pod, Samples.pod(name))
            if name != "running" { small.end(pod, code: 0) }
            small.wait(seconds: 1)
        }
        #expect(small.names(.pod) == ["a", "b", "running"])
    }
}
