import Basics
import Keyspace

/// What clients ask.
extension Simulation {
    private func key(_ number: Int) -> Bytes { Array("key-\(number)".utf8) }

    private func drawKey() -> Bytes { key(random.below(scenario.keys)) }

    /// Values are unique: they begin with the number of the operation.
    private func drawValue() -> Bytes {
        var value = Array("\(operations.count)".utf8)
        if random.chance(1, in: 8) {
            value += Bytes(repeating: 0x2e, count: random.below(600))
        }
        return value
    }

    private func drawRange() -> KeyRange {
        switch random.below(4) {
        case 0: .all
        case 1:
            KeyRange(
                start: key(random.below(scenario.keys)),
                end: .before(key(random.below(scenario.keys) + 1)))
        default: .key(drawKey())
        }
    }

    /// In a quarter of the seeds, clients edit the values that they have seen, which makes deltas.
    var editsValues: Bool { options.seed % 4 == 1 && guest == nil }

    /// A guarded update, whose new value keeps much of the old one at another offset.
    private func drawEdit(of seen: KeyValue) -> Command {
        let value: Bytes =
            Array("\(operations.count)-".utf8) + seen.value.suffix(150)
            + (0..<24).map { _ in UInt8(0x61 + random.below(26)) }
        guard random.chance(1, in: 2) else {
            return .commit(
                CommitRequest(
                    guards: [.modRevision(key: seen.key, equals: seen.modRevision)],
                    mutations: [.put(key: seen.key, value: value, lease: 0)]))
        }
        return .transaction(
            TransactionRequest(
                compares: [Compare(.key(seen.key), .equal, .modRevision(seen.modRevision))],
                success: [.put(PutRequest(key: seen.key, value: value))],
                failure: [.range(RangeRequest(.key(seen.key)))]))
    }

    func drawRequest(_ client: Int) -> ClientRequest {
        if editsValues, random.chance(1, in: 3), let seen = drawSeen(client) {
            // The newest value, which the replica that is asked may not have yet.
            let newest: KeyValue? = random.chance(2, in: 3) ? committed.model.find(seen.key) : nil
            return .command(drawEdit(of: newest ?? seen))
        }
        if scenario.isOfLeases, random.chance(1, in: 2), let lease = drawLease(client) {
            return .keepAlive(lease)
        }
        if scenario.hasUsers, random.chance(1, in: 10) { return .command(drawAuthChange()) }
        switch random.below(40) {
        case 0..<12: return .range(RangeRequest(drawRange()))
        case 12..<26:
            let request = drawTransaction(client)
            if request.isReadOnly { return .reads(request) }
            let command = Command.transaction(request)
            guard scenario.hasUsers, random.chance(1, in: 4) else { return .command(command) }
            // On behalf of somebody who has no rights, as soon as they count.
            return .command(.stamped(AuthStamp(user: Array("guest".utf8), version: 0), command))
        case 26..<29: return .command(.commit(drawCommit(client)))
        case 29..<31:
            // Every command is unlike any other.
            let target = drawCompaction(client)
            guard compactions.insert(target).inserted else { break }
            return .command(.compact(target))
        case 31..<34:
            nextLease += 1
            return .command(.leaseGrant(id: nextLease, ttlSeconds: drawSeconds()))
        case 34..<38:
            guard let lease = drawLease(client) else { break }
            return .keepAlive(lease)
        case 38:
            guard let lease = drawLease(client) else { break }
            clients[client].leases.removeAll { $0 == lease }
            return .command(.leaseRevoke(id: lease))
        default: break
        }
        return .range(RangeRequest(.all))
    }

    func drawRequest(_ client: Int, _ access: QuorumService.Access) -> ClientRequest {
        access == .read ? .range(RangeRequest(drawRange())) : .command(.commit(drawCommit(client)))
    }

    /// Some leases are so long that the followers are told of the remaining time.
    private func drawSeconds() -> Int64 {
        Int64(random.chance(1, in: 3) ? 11 + random.below(15) : 1 + random.below(6))
    }

    private func drawLease(_ client: Int) -> Int64? {
        // Old ones too, of whose time not much is left.
        let leases = clients[client].leases.suffix(random.chance(1, in: 4) ? 12 : 3)
        guard !leases.isEmpty else { return nil }
        return leases[leases.startIndex + random.below(leases.count)]
    }

    private func drawTransaction(_ client: Int) -> TransactionRequest {
        // Holds always; makes the command unlike any other.
        let mark = Compare(
            .key(Array("~".utf8)), .equal, .version(0))
        var request = TransactionRequest(compares: [mark], success: [])
        if let seen = drawSeen(client), random.chance(1, in: 2) {
            request.compares.append(
                random.chance(1, in: 2)
                    ? Compare(.key(seen.key), .equal, .modRevision(seen.modRevision))
                    : Compare(.key(seen.key), .equal, .value(seen.value)))
            request.failure = [.range(RangeRequest(.key(seen.key)))]
        }
        let first = random.below(scenario.keys)
        let count = 1 + random.below(min(3, scenario.keys))
        for offset in 0..<count {
            let key = key((first + offset) % scenario.keys)
            switch random.below(6) {
            case 0:
                request.success.append(
                    .deleteRange(DeleteRangeRequest(.key(key), wantsPrevious: true)))
            case 1: request.success.append(.range(RangeRequest(.all)))
            default:
                request.success.append(
                    .put(
                        PutRequest(
                            key: key, value: drawValue(), lease: drawPutLease(client),
                            wantsPrevious: random.chance(1, in: 2))))
            }
        }
        if random.chance(1, in: 12) {
            request.success = [.deleteRange(DeleteRangeRequest(drawRange(), wantsPrevious: true))]
        }
        // Behind the writes, which must not take effect if it is refused.
        if random.chance(1, in: 10) { request.success.append(.range(drawPastRange(client))) }
        let number = Array("#\(operations.count)".utf8)
        request.compares.append(Compare(.key(number), .equal, .version(0)))
        return request
    }

    /// Of a key that never was, at a revision that may be compacted, or still to come.
    private func drawPastRange(_ client: Int) -> RangeRequest {
        let distance = [-3, 0, 1, 5, 20, 20][random.below(6)] as Int64
        return RangeRequest(
            .key(Array("~".utf8)), revision: max(1, clients[client].revision - distance))
    }

    /// What `auth enable` takes, in any order, and now and then the way back.
    private func drawAuthChange() -> Command {
        let change: AuthChange =
            switch random.below(8) {
            case 0...1: .addUser(AuthState.root, passwordHash: nil)
            case 2...3: .grantRole(user: AuthState.root, role: AuthState.root)
            case 4: .disable
            default: .enable(secret: [])
            }
        // The version makes the command unlike any other.
        let stamp = AuthStamp(user: AuthState.root, version: UInt64(operations.count))
        return .stamped(stamp, .auth(change))
    }

    private func drawPutLease(_ client: Int) -> Int64 {
        random.chance(1, in: 3) ? drawLease(client) ?? 0 : 0
    }

    private func drawSeen(_ client: Int) -> KeyValue? {
        let seen = clients[client].seen
        return seen.isEmpty ? nil : seen[random.below(seen.count)]
    }

    private func drawCommit(_ client: Int) -> CommitRequest {
        var guards: [CommitRequest.Guard] = []
        if let seen = drawSeen(client), random.chance(2, in: 3) {
            guards.append(.modRevision(key: seen.key, equals: seen.modRevision))
        }
        guards.append(.modRevision(key: Array("#\(operations.count)".utf8), equals: 0))
        let first = random.below(scenario.keys)
        var mutations: [CommitRequest.Mutation] = []
        for offset in 0..<1 + random.below(min(3, scenario.keys)) {
            let key = key((first + offset) % scenario.keys)
            mutations.append(
                random.chance(1, in: 4)
                    ? .delete(key: key) : .put(key: key, value: drawValue(), lease: 0))
        }
        return CommitRequest(guards: guards, mutations: mutations)
    }

    /// Often the revision of a change just seen: compaction exactly there is where watches break.
    private func drawCompaction(_ client: Int) -> Int64 {
        let newest = max(clients[client].revision, 2)
        return max(1, newest - [0, 0, 1, 2, 5, 20][random.below(6)])
    }
}
