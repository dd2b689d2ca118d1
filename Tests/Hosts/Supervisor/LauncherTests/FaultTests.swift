import Basics
import Host
import HostFiles
import Launcher
import Supervisor
import TestSupport
import Testing

struct FaultRecordTests {
    private let names: [String] = ["replica-1", "replica-2", "node-1"]

    private func answer(_ requests: (InjectedFault?, [String])...) -> FaultRecord {
        var record = FaultRecord()
        for (index, (fault, targets)) in requests.enumerated() {
            let request = FaultRequest(id: "\(index)", fault: fault, targets: targets)
            record.answer(request, supervised: names)
        }
        return record
    }

    @Test func aNewFaultReplacesOnlyThatOfItsTarget() {
        let record: FaultRecord = answer((.isolate, names), (.delay, ["replica-2"]))
        #expect(record.faults == ["replica-1": .isolate, "replica-2": .delay, "node-1": .isolate])
        #expect(record.answered == "1")
    }

    @Test func aRefusedRequestSetsNothing() {
        let unknown: FaultRecord = answer((.stop, ["replica-1", "replica-4"]))
        #expect(unknown.faults.isEmpty && unknown.refusal?.hasPrefix("replica-4") == true)
        let down: FaultRecord = answer((.stop, ["node-1"]), (.pause, names))
        #expect(down.faults == ["node-1": .stop] && down.refusal?.hasPrefix("node-1") == true)
    }

    @Test func aHealEndsAllFaultsAndTheLastRefusal() {
        let record: FaultRecord = answer((.stop, names), (.pause, names), (nil, []))
        #expect(record.faults.isEmpty && record.refusal == nil && record.sentences.isEmpty)
    }

    @Test func aChangeIsShownUntilItIsInEffect() {
        var record: FaultRecord = answer((.stop, ["node-1"]), (.pause, ["replica-2"]))
        record.pending = ["replica-1", "node-1"]
        #expect(
            record.sentences == [
                "node-1 is being stopped", "replica-1 is being healed", "replica-2 is paused",
            ])
    }
}

struct ChildFaultTests {
    private func change(
        _ child: inout ChildFault, to fault: InjectedFault?, at milliseconds: UInt64 = 0,
        grace: UInt64 = 0
    ) -> [ChildFault.Action] {
        child.fault = fault
        let now = MonotonicTime(nanoseconds: milliseconds * 1_000_000)
        return child.actions(now: now, graceMilliseconds: grace)
    }

    @Test func aPauseHoldsTheProcessUntilTheHeal() {
        var child = ChildFault()
        #expect(change(&child, to: nil).isEmpty && child.isInEffect && !child.excusesProcess)
        #expect(change(&child, to: .pause) == [.freeze])
        #expect(change(&child, to: .pause, at: 600_000).isEmpty)
        #expect(child.isInEffect && child.excusesProcess && child.forbidsStart)
        #expect(change(&child, to: nil) == [.thaw])
        #expect(child.isInEffect && !child.excusesProcess && !child.forbidsStart)
    }

    @Test func aNetworkFaultCountsOnceTheProcessConfirmsIt() {
        var child = ChildFault()
        #expect(change(&child, to: .isolate) == [.tell(.isolated)])
        #expect(change(&child, to: .isolate).isEmpty && !child.isInEffect)
        child.confirm(.isolated)
        #expect(child.isInEffect && !child.excusesProcess)
        #expect(change(&child, to: nil) == [.tell(.healthy)] && !child.isInEffect)
        child.confirm(.healthy)
        #expect(child.isInEffect)
    }

    @Test func aPausedProcessLearnsItsNextFaultBeforeItRuns() {
        var child = ChildFault()
        #expect(change(&child, to: .pause) == [.freeze])
        #expect(change(&child, to: .delay) == [.tell(.delayed), .thaw])
    }

    @Test func aSuccessorStartsWithTheFault() {
        var child = ChildFault()
        #expect(change(&child, to: .isolate) == [.tell(.isolated)])
        child.confirm(.isolated)
        child.processEnded()
        let first: Connectivity = child.processStarts()
        #expect(first == .isolated && !child.isInEffect)
        #expect(change(&child, to: .isolate).isEmpty)
    }

    @Test func withoutAGracePeriodAPausedProcessNeverRunsAgain() {
        var child = ChildFault()
        #expect(change(&child, to: .pause) == [.freeze])
        #expect(change(&child, to: .stop) == [.kill] && !child.isInEffect)
        child.processEnded()
        #expect(child.forbidsStart)
    }

    @Test func aStopThatHasBegunEndsTheProcessEvenAfterAHeal() {
        var child = ChildFault()
        #expect(change(&child, to: .pause) == [.freeze])
        #expect(change(&child, to: .stop, grace: 100) == [.thaw, .terminate])
        #expect(change(&child, to: nil, at: 99, grace: 100).isEmpty)
        #expect(child.excusesProcess && !child.isInEffect && !child.forbidsStart)
        #expect(change(&child, to: nil, at: 100, grace: 100) == [.kill])
    }
}

struct FaultTargetsTests {
    private func refusal(
        _ fault: InjectedFault, _ names: String..., replicas: Int = 3, isSimulated: Bool = false,
        isOnEtcd: Bool = false
    ) -> String? {
        let targets = FaultTargets(
            replicas: (1...replicas).map { "replica-\($0)" }, nodes: ["node-1"],
            hasSimulatedNodes: isSimulated, isOnEtcd: isOnEtcd)
        do { try targets.check(fault, on: names) } catch { return error.message }
        return nil
    }

    @Test(arguments: InjectedFault.allCases)
    func anUnknownTargetIsToldTheValidOnes(fault: InjectedFault) {
        #expect(refusal(fault, "replica-3", "node-1") == nil)
        #expect(
            refusal(fault, "replica-1", "network")
                == "there is no replica or node named network; the targets are replica-1,"
                + " replica-2, replica-3, node-1")
    }

    @Test func aFaultWithoutAnEffectIsRefused() {
        #expect(refusal(.isolate, "replica-1", replicas: 1)?.contains("only replica") == true)
        #expect(refusal(.delay, "replica-2", isOnEtcd: true)?.contains("external etcd") == true)
        #expect(refusal(.stop, "node-1", isSimulated: true)?.contains("martlet.io/fault") == true)
        #expect(refusal(.pause, "replica-1", replicas: 1, isOnEtcd: true) == nil)
        #expect(refusal(.isolate, "node-1", replicas: 1, isOnEtcd: true) == nil)
    }
}

struct FaultFilesTests {
    @Test func aRequestIsEitherTakenOrWithdrawn() throws {
        let folder = TemporaryDirectory()
        let directory = DataDirectory(folder.path)
        let request = FaultRequest(id: "1", fault: .delay, targets: ["replica-1"])
        try directory.submit(request)
        #expect(directory.takeFaultRequest() == request)
        #expect(!directory.removeFaultRequest())
        try directory.submit(request)
        #expect(directory.removeFaultRequest())
        #expect(directory.takeFaultRequest() == nil)
        withExtendedLifetime(folder) {}
    }

    @Test func aRecordWithoutASupervisorShowsNoFault() throws {
        let folder = TemporaryDirectory()
        let directory = DataDirectory(folder.path)
        var record = FaultRecord()
        record.faults = ["replica-1": .stop]
        try directory.save(record)
        #expect(directory.hasFaultRecord)
        #expect(try directory.faults().sentences.isEmpty)
        withExtendedLifetime(folder) {}
    }
}
