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

        init(voters: Int, savesMessages: Bool) {
            let membership = Membership(voters: Array(1...UInt64(voters)))
            replicas = membership.voters.map { id in
                var configuration = Raft.Configuration(
                    id: id, electionTicksMin: 1_000, inflightMessagesMax: 4, seed: 1)
                configuration.savesMessages = savesMessages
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
            settle()
            for _ in 0..<(losing ? 3 : 0) {
                replicas[0].raft.tick()
                settle()
            }
        }
    }

    @Test(arguments: Array(UInt64(1)...24), [false, true])
    func `The same is applied and answered, with no tick unless a message was lost`(
        seed: UInt64, losing: Bool
    ) {
        var worlds = [true, false].map { World(voters: seed % 3 == 0 ? 5 : 3, savesMessages: $0) }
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
