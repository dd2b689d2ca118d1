import Basics
import Raft
import ReplicaCore

/// The shapes in which links are cut.
extension Simulation {
    var electionTimeout: UInt64 { scenario.electionMilliseconds * 1_000 }

    /// The replicas' numbers in a random order, except for the first.
    func drawOrder(first: SimulatedReplica) -> [Int] {
        var order: [Int] = [first.number]
        for replica in activeReplicas where replica !== first {
            order.insert(replica.number, at: 1 + random.below(order.count))
        }
        return order
    }

    /// Cuts links at random, until the network next heals.
    func cutAtRandom(_ fault: FaultKind, _ victim: SimulatedReplica) {
        // With few other faults in between, cuts would pile up until no link is left.
        if options.steering.choosesFaults, now >= cutUntil, random.chance(2, in: 3) {
            network.heal()
        }
        let active: [Int] = activeReplicas.map(\.number)
        let before: [Network.Link] = network.cuts(among: active)
        switch fault {
        case .partition: network.split(&random)
        case .oneWay: network.cutOneWay(&random)
        default: network.isolate(victim.number)
        }
        guard network.cuts(among: active) != before else { return }
        tookEffect(fault, at: fault == .isolate ? victim : nil)
    }

    /// Replaces all cuts by one that outlasts an election, with the victim on its smaller side.
    func cutForAWhile(_ fault: FaultKind, _ victim: SimulatedReplica) {
        let order: [Int] = drawOrder(first: victim)
        let size: Int = fault.cutsOffOne ? 1 : (order.count - 1) / 2
        network.heal()
        cut(fault, Array(order[..<size]), from: Array(order[size...]))
        cutUntil = now + 4 * electionTimeout + below(4 * electionTimeout)
        queue.add(.networkHeals, at: cutUntil)
        tookEffect(fault, at: fault.cutsOffOne ? victim : nil)
    }

    /// Whether there is room for such a cut, and the cluster has had a moment since the last.
    var mayCutForAWhile: Bool { activeReplicas.count >= 3 && now >= cutUntil + 2 * electionTimeout }

    /// Cuts links between two groups, neither of which is empty, and none within a group.
    func cut(_ shape: FaultKind, _ minority: [Int], from majority: [Int]) {
        switch shape {
        case .oneWay:
            for outsider in minority {
                // It is deaf, it is mute, or each of its links has a direction of its own.
                let deafness: Int = random.below(3)
                for other in majority {
                    cutOneWay(outsider, other, isInbound: random.below(2) < deafness)
                }
            }
        case .oneWayLink: cutOneWay(minority[0], majority[0], isInbound: random.chance(1, in: 2))
        case .bridge: network.set(minority, Array(majority.dropFirst()), isCut: true)
        case .flap: flap(minority[0], majority[0], heals: network.heals)
        default: network.set(minority, majority, isCut: true)
        }
    }

    private func cutOneWay(_ replica: Int, _ other: Int, isInbound: Bool) {
        if isInbound { network.block(other, replica) } else { network.block(replica, other) }
    }

    /// Takes a link down or up, and again later, until the network heals.
    func flap(_ one: Int, _ other: Int, heals: Int) {
        guard heals == network.heals else { return }
        network.set([one], [other], isCut: !network.isBlocked(one, other))
        let pause: UInt64 = electionTimeout / 8 + below(electionTimeout * 3 / 2)
        queue.add(.flap(one, other, heals: heals), at: now + pause)
    }

    /// A leader has just appended a change of members. Not every entry is met, so that the later
    /// stages of a change get their turn.
    func splitDuringChange(_ leader: SimulatedReplica) {
        guard !isHealed, activeReplicas.count >= 3, now >= cutUntil,
            isOvertime ? ledger.owed.contains(.splitChange) : random.chance(1, in: 2)
        else { return }
        let victim: SimulatedReplica = random.chance(1, in: 2) ? leader : drawReplica()
        attempt(.splitChange, at: victim)
        cutForAWhile(.splitChange, victim)
    }
}

extension FaultKind {
    var cutsLinks: Bool {
        cutsOffOne || self == .partition || self == .oneWay || self == .bridge
            || self == .splitChange
    }

    /// Whether all the links that it cuts are of one replica.
    var cutsOffOne: Bool { self == .isolate || strikesLeader }

    var strikesLeader: Bool { self == .isolateLeader || self == .oneWayLink || self == .flap }
}
