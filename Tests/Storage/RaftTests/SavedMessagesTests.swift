import Basics
import Raft
import Testing

/// Replicas that leave messages out, against replicas that send them all.
@Suite struct SavedMessagesTests {
    /// Links keep their order; which link or disk goes next is chosen at random.
    private struct World {
        var replicas: [TestReplica]
        var network: [Message] = []
        var sent = 0
        /// By token: what was committed when the read began.
        var openReads: [UInt64: UInt64] = [:]
        /// The leader's clock.
        var now: UInt64 = 0

        init(voters: Int, savesMessages: Bool, pacing: UInt64 = 0, omitting: Int = 0) {
            let membership = Membership(voters: Array(1...UInt64(voters)))
            replicas = membership.voters.map { id in
                var configuration = Raft.Configuration(
                    id: id, electionTicksMin: 1_000, inflightMessagesMax: 4, seed: 1)
                configuration.savesMessages = savesMessages
                configuration.pacingNanoseconds = pacing
                configuration.omittedHeartbeatsMax = omitting
                return TestReplica(configuration, membership: membership)
            }
            replicas[0].raft.campaign()
            settle()
            sent = 0
        }

        mutating func send(_ messages: [Message]) {
            network += messages
            sent += messages.count
        }

        mutating func drain() {
            for index in replicas.indices {
                while let ready = replicas[index].raft.takeReady() {
                    send(ready.messages)
                    if ready.mark != nil { replicas[index].pendingWrites.append(ready) }
                    replicas[index].apply(ready.committed)
                    for read in ready.reads {
                        let committed = openReads.removeValue(forKey: read.token)
                        #expect(read.index >= committed ?? .max)
                    }
                }
            }
        }

        mutating func read(_ token: UInt64, at index: Int = 0) {
            openReads[token] = replicas[0].raft.commitIndex
            replicas[index].raft.readIndex(token)
            drain()
        }

        mutating func propose(_ text: String) {
            _ = replicas[0].raft.propose([Array(text.utf8)])
            drain()
        }

        mutating func sync(_ index: Int) {
            while !replicas[index].pendingWrites.isEmpty { send(replicas[index].persistOne()) }
            drain()
        }

        mutating func deliver(from: UInt64, to: UInt64, isLost: Bool = false) {
            guard let first = network.firstIndex(where: { $0.from == from && $0.to == to }) else {
                return
            }
            let message = network.remove(at: first)
            if !isLost { replicas[Int(to) - 1].raft.step(message) }
            drain()
        }

        mutating func wait(_ nanoseconds: UInt64) {
            now += nanoseconds
            replicas[0].raft.setClock(now)
            drain()
        }

        /// As `settle`, and heeds the leader's deadlines as a shell does.
        mutating func settleInTime(silent: UInt64 = 0) {
            settle(silent: silent)
            while let deadline = replicas[0].raft.pacingDeadline, deadline > now {
                wait(deadline - now)
                settle(silent: silent)
            }
            #expect(replicas[0].raft.pacingDeadline == nil)
        }

        /// Writes one after the other, 100 ns apart.
        mutating func write(_ count: Int) {
            for _ in 0..<count {
                wait(100)
                propose("write")
                settle()
            }
        }

        /// Writes one after the other, each with that many entries and that long to its commit.
        /// Returns the most entries that the last member lacked after any of them.
        @discardableResult
        mutating func write(_ count: Int, entries: Int = 1, taking nanoseconds: UInt64) -> UInt64 {
            (0..<count).reduce(0) { most, _ in
                wait(100)
                _ = replicas[0].raft.propose(Array(repeating: [1], count: entries))
                drain()
                wait(nanoseconds)
                settle()
                return max(most, replicas[0].raft.lastIndex - replicas[2].raft.lastIndex)
            }
        }

        /// Returns who gets a heartbeat.
        mutating func tick() -> [UInt64] {
            replicas[0].raft.tick()
            drain()
            return network.compactMap { if case .heartbeat = $0.body { $0.to } else { nil } }
        }

        /// Without a tick. Nothing reaches `silent`.
        mutating func settle(silent: UInt64 = 0) {
            repeat {
                for index in replicas.indices { sync(index) }
                if let next = network.first {
                    deliver(from: next.from, to: next.to, isLost: next.to == silent)
                }
            } while !network.isEmpty || replicas.contains { !$0.pendingWrites.isEmpty }
        }

        mutating func run(seed: UInt64, losing: Bool) {
            var random = SeededRandom(seed: seed)
            for step in UInt64(0)..<400 {
                let (action, member) = (random.below(6), random.below(replicas.count))
                let (choice, isLost) = (random.below(1 << 20), random.below(8) == 0)
                wait(UInt64(choice % 50))
                switch action {
                case 0: propose("\(step)")
                case 1: read(step, at: losing ? 0 : member)
                case 2: sync(member)
                default:
                    for _ in replicas.indices where !network.isEmpty {
                        let link = network[choice % network.count]
                        deliver(from: link.from, to: link.to, isLost: losing && isLost)
                    }
                }
            }
            settleInTime()
            for _ in 0..<(losing ? 3 : 0) {
                replicas[0].raft.tick()
                settleInTime()
            }
        }
    }

    @Test(arguments: Array(UInt64(1)...24), [false, true])
    func `The same is applied and answered, with no tick unless a message was lost`(
        seed: UInt64, losing: Bool
    ) {
        let voters = seed % 3 == 0 ? 5 : 3
        var worlds = [true, false].map { World(voters: voters, savesMessages: $0) }
        worlds.append(World(voters: voters, savesMessages: true, pacing: 1000, omitting: 3))
        for index in worlds.indices { worlds[index].run(seed: seed, losing: losing) }
        let expected = worlds[1].replicas[0].applied
        #expect(expected.count > 30)
        for world in worlds {
            #expect(world.openReads.isEmpty)
            for replica in world.replicas {
                #expect(replica.applied == expected)
                #expect(replica.raft.commitIndex == replica.raft.lastIndex)
            }
        }
        if !losing { #expect(worlds[0].sent < worlds[1].sent) }
    }

    @Test(arguments: [false, true])
    func `Reads ask one follower, and all when it fails`(isReported: Bool) {
        var world = World(voters: 3, savesMessages: true)
        world.read(1)
        #expect(world.network.map(\.to) == [2, 3])
        world.settle()
        world.read(2)
        #expect(world.network.map(\.to) == [2])
        world.settle(silent: 2)
        #expect(world.openReads.count == 1 && world.replicas[0].raft.isConfirmingReads)
        if isReported {
            world.replicas[0].raft.unreachable(2)
        } else {
            world.replicas[0].raft.tick()
        }
        world.settle(silent: 2)
        #expect(world.openReads.isEmpty && !world.replicas[0].raft.isConfirmingReads)
        world.read(3)
        #expect(world.network.map(\.to) == [3])
    }

    @Test func `Frequent writes reach the follower that the quorum does without in batches`() {
        var worlds = [0, 1000].map { World(voters: 3, savesMessages: true, pacing: $0) }
        for index in worlds.indices { worlds[index].write(100) }
        #expect(worlds[0].replicas[0].applied == worlds[1].replicas[0].applied)
        #expect(worlds[0].sent == 600 && worlds[1].sent < 240)
        let lastWrite = worlds[1].now
        worlds[1].settleInTime()
        #expect(worlds[1].now <= lastWrite + 1500)
        #expect(worlds[1].replicas.allSatisfy { $0.applied == worlds[0].replicas[0].applied })
    }

    @Test func `Slow commits stretch the period, and quick ones end that`() {
        var world = World(voters: 3, savesMessages: true, pacing: 1000)
        #expect(world.write(100, taking: 700) == 7)
        #expect(world.sent < 280)
        let lastWrite = world.now
        world.settleInTime()
        #expect(world.now <= lastWrite + 8500)
        #expect(world.replicas.allSatisfy { $0.applied == world.replicas[0].applied })
        world.write(3, taking: 0)
        let quickWrite = world.now
        world.settleInTime()
        #expect(world.now <= quickWrite + 1500)
    }

    @Test func `A member with watchers waits for half of the least period at most`() {
        var world = World(voters: 3, savesMessages: true, pacing: 1000)
        world.replicas[0].raft.setWatched([2, 3])
        #expect(world.write(100, taking: 700) == 0)
        #expect(world.write(100, taking: 100) > 0)
        let lastWrite = world.now
        world.settleInTime()
        #expect(world.now <= lastWrite + 750)
        #expect(world.replicas.allSatisfy { $0.applied == world.replicas[0].applied })
    }

    @Test func `Acknowledged entries stand for three heartbeats in a row`() {
        var world = World(voters: 3, savesMessages: true, omitting: 3)
        let heartbeats = (0..<8).map { _ in
            world.write(1)
            world.propose("under way")
            return world.tick()
        }
        #expect(heartbeats == [[], [], [], [2, 3], [], [], [], [2, 3]])
    }

    @Test func `A member gets its heartbeat unless entries were both sent and acknowledged`() {
        var world = World(voters: 3, savesMessages: true, omitting: 3)
        #expect(world.tick() == [2, 3])
        world.settle()
        world.propose("slow")
        #expect(world.tick() == [2, 3])
        world.settle(silent: 3)
        #expect(world.tick() == [2, 3])
        world.settle()
        #expect(world.tick() == [2, 3])
        world.settle()
        world.propose("lost for one")
        world.settle(silent: 3)
        #expect(world.tick() == [3])
    }

    @Test func `No heartbeat is left out while a read waits for one`() {
        var world = World(voters: 3, savesMessages: true, omitting: 3)
        world.read(1)
        world.network = []
        world.write(1)
        #expect(world.openReads.count == 1 && world.tick() == [2, 3])
        world.settle()
        #expect(world.openReads.isEmpty)
    }

    @Test func `A member that wants a snapshot is heard while writes go on`() {
        var world = World(voters: 3, savesMessages: true, omitting: 3)
        let isRequested = world.replicas[2].raft.requestSnapshot()
        for _ in 0..<4 {
            world.write(1)
            world.propose("under way")
            _ = world.tick()
        }
        for _ in 0..<2 { world.deliver(from: 1, to: 3) }
        let asks = Message.Body.appendRejected(index: 0, hintIndex: 0, hintTerm: 0)
        #expect(isRequested && world.network.contains { $0.body == asks })
    }

    @Test(arguments: 20..<28)
    func `An overdue commit does not wait for the stretched period`(writes: Int) {
        var world = World(voters: 3, savesMessages: true, pacing: 1000)
        world.write(writes, taking: 400)
        let began = world.now
        world.propose("unanswered")
        world.settle(silent: 2)
        while world.replicas[0].raft.commitIndex < world.replicas[0].raft.lastIndex,
            let deadline = world.replicas[0].raft.pacingDeadline
        {
            world.wait(deadline - world.now)
            world.settle(silent: 2)
        }
        #expect(world.replicas[0].raft.commitIndex == world.replicas[0].raft.lastIndex)
        #expect(world.now <= began + 3 * 400 + 500)
    }

    @Test func `A stretched period holds back no large batch`() {
        var world = World(voters: 3, savesMessages: true, pacing: 1000)
        #expect(world.write(20, entries: 8, taking: 1000) == 0)
    }

    @Test func `Writes that are the longest period apart are not paced, however slow`() {
        var world = World(voters: 3, savesMessages: true, pacing: 1000)
        #expect(world.write(10, taking: 8000) == 0)
        #expect(world.replicas[0].raft.pacingDeadline == nil)
    }

    @Test func `Writes that are a period apart are not paced`() {
        var world = World(voters: 3, savesMessages: true, pacing: 100)
        world.write(10)
        #expect(world.sent == 60 && world.replicas[0].raft.pacingDeadline == nil)
    }

    @Test func `The paced follower takes the place of one that falls silent`() {
        var world = World(voters: 3, savesMessages: true, pacing: 1000)
        world.write(5)
        let began = world.now
        world.propose("unanswered")
        #expect(world.network.map(\.to) == [2])
        world.settleInTime(silent: 2)
        #expect(world.replicas[0].raft.commitIndex == 7 && world.now <= began + 1500)
        for _ in 0..<3 {
            world.propose("next")
            world.settle(silent: 2)
            #expect(world.replicas[0].raft.commitIndex == world.replicas[0].raft.lastIndex)
        }
    }

    @Test(arguments: [1, 2])
    func `No client of a follower waits for the pacing`(index: Int) {
        var world = World(voters: 3, savesMessages: true, pacing: 1000)
        world.write(5)
        #expect(world.replicas[index].raft.appliedIndex < 6)
        world.read(1, at: index)
        world.settle()
        #expect(world.openReads.isEmpty && world.replicas[index].raft.appliedIndex == 6)
        world.propose("forwarded")
        world.replicas[0].raft.awaited(by: UInt64(index + 1))
        world.settle()
        #expect(world.replicas[index].raft.appliedIndex == 7)
    }

    @Test func `Entries gather while the last ones are synced, unless a follower is done`() {
        var world = World(voters: 3, savesMessages: true)
        for text in ["a", "b", "c"] { world.propose(text) }
        #expect(world.network.count == 2)
        world.deliver(from: 1, to: 2)
        world.sync(1)
        world.deliver(from: 2, to: 1)
        #expect(world.replicas[0].raft.progress.map(\.next) == [5, 3])
        world.sync(0)
        #expect(world.replicas[0].raft.progress.map(\.next) == [5, 5])
    }

    @Test func `A follower whose client waits hears of a commit while the next is under way`() {
        var world = World(voters: 3, savesMessages: true)
        world.propose("awaited")
        world.replicas[0].raft.awaited(by: 3)
        world.sync(0)
        world.deliver(from: 1, to: 2)
        world.deliver(from: 1, to: 3)
        world.sync(1)
        world.propose("next")
        world.network.removeAll { $0.from == 1 }
        world.deliver(from: 2, to: 1)
        #expect(world.replicas[0].raft.commitIndex == 2)
        #expect(world.network.map(\.to) == [3])
    }
}
