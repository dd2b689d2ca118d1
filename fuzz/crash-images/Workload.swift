import Basics
import Keyspace
import Raft
import ReplicaCore

/// What the recorded replica is asked to do, and what the store must hold after each write.
struct Workload {
    /// Values by key after the first n writes.
    private(set) var states: [[String: Bytes]] = [[:]]
    private(set) var commands: [Command] = []
    private var random: SeededRandom

    init(seed: UInt64, writes: Int) {
        random = SeededRandom(seed: seed)
        for number in 1...writes { add(UInt64(number)) }
    }

    /// Every write also sets `count`, so that an image says how many it holds.
    private mutating func add(_ number: UInt64) {
        var state = states[states.count - 1]
        let key = "k\(random.below(40))"
        var operations = [put("count", Bytes("\(number)".utf8), &state)]
        if Self.isLarge(Int(number)) {
            let value = Bytes(repeating: UInt8(number % 251), count: 25_000)
            operations.append(put("large", value, &state))
        } else if random.chance(1, in: 6) {
            state[key] = nil
            operations.append(.deleteRange(DeleteRangeRequest(.key(Bytes(key.utf8)))))
        } else {
            let size = random.chance(1, in: 20) ? 9000 : random.below(1800)
            let value = Bytes((0..<size).map { _ in UInt8(truncatingIfNeeded: random.next()) })
            operations.append(put(key, value, &state))
        }
        states.append(state)
        commands.append(.transaction(TransactionRequest(success: operations)))
    }

    /// Such a write and the next one are a change that the keyspace writes in pieces.
    private static func isLarge(_ number: Int) -> Bool { number % 40 == 20 }

    private func put(_ key: String, _ value: Bytes, _ state: inout [String: Bytes]) -> Operation {
        state[key] = value
        return .put(PutRequest(key: Bytes(key.utf8), value: value))
    }

    /// Writes in batches of one to eight; now and then the replica is disturbed, defragments its
    /// file, stops cleanly, is killed, finds its keyspace damaged or, in a cluster, wrong, and
    /// starts again.
    mutating func run(_ writer: any Writer, in directory: String) throws(ReplicaFailure) {
        var replica = try writer.start(in: directory, acknowledged: 0)
        var (done, batches) = (0, 0)
        while done < commands.count {
            let end: Int = done + 1 + random.below(8)
            let last = min(commands.count, Self.isLarge(end) ? end + 1 : end)
            // Before the restarts that follow by chance, and with writes during the copy.
            try replica.defragment(if: batches % 8 == 5) { () throws(ReplicaFailure) in
                try writer.write(done..<last, to: replica)
            }
            done = last
            batches += 1
            if batches % 4 == 2 { try writer.disturb(replica, acknowledged: done) }
            // Not by chance: a short record is to have it too.
            let isWrong = try batches % 8 == 3 ? writer.abandonWrong(replica) : false
            switch random.below(24) {
            case _ where isWrong: break
            case 0, 1: try replica.stop()
            case 2, 3: replica.abandon()
            // A replica with peers would ask them for a snapshot, and give up its log.
            case 4 where replica.raft?.isOnlyVoter == true: replica.abandonDamaged()
            default: continue
            }
            replica = try writer.start(in: directory, acknowledged: done)
        }
        replica.abandon()
    }

    /// What is wrong with a store that acknowledged the first writes; nil if nothing.
    func check(_ keyspace: Keyspace, acknowledged: Int) -> String? {
        guard case .success(let found) = keyspace.range(RangeRequest(.prefix([]))) else {
            return "the store cannot be read"
        }
        let values = Dictionary(
            uniqueKeysWithValues: found.keyValues.map {
                (String(decoding: $0.key, as: UTF8.self), $0.value)
            })
        let held = values["count"].flatMap { Int(String(decoding: $0, as: UTF8.self)) } ?? 0
        guard held >= acknowledged else {
            return "\(acknowledged) writes were acknowledged, \(held) are there"
        }
        guard held < states.count, values == states[held] else {
            return "the values are not those after write \(held)"
        }
        return nil
    }
}
