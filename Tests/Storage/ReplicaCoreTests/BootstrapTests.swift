import Basics
import ReplicaCore
import Testing

/// Who may begin a cluster, and who has lost its directory in one.
@Suite struct BootstrapTests {
    private let members = (1...3).map { number in
        ReplicaMember(
            id: UInt64(number), name: "infra\(number)", peerHost: "", peerPort: number)
    }

    private func says(
        _ member: UInt64, _ phase: PeerStanding.Phase, of cluster: UInt64 = 7
    ) -> PeerStanding {
        PeerStanding(clusterID: cluster, memberID: member, phase: phase)
    }

    @Test func beginsOnceAllOthersAreNew() {
        var bootstrap = Bootstrap(clusterID: 7, name: "infra2", members: members)
        #expect(bootstrap.heard(says(1, .new)) == nil)
        #expect(bootstrap.heard(says(1, .new)) == nil)
        // Nor does one count that waits for an id, or is of another cluster.
        #expect(bootstrap.heard(says(0, .waiting)) == nil)
        #expect(!bootstrap.isAtOdds)
        #expect(bootstrap.heard(says(3, .new, of: 8)) == nil)
        #expect(bootstrap.isAtOdds)
        #expect(bootstrap.missing.map(\.name) == ["infra3"])
        #expect(bootstrap.heard(says(3, .new)) == .begins)
    }

    @Test func oneThatHasBegunIsEnough() {
        var bootstrap = Bootstrap(clusterID: 7, name: "infra2", members: members)
        #expect(bootstrap.heard(says(1, .new)) == nil)
        #expect(bootstrap.heard(says(3, .member)) == .belongs(clusterID: 7))
    }

    @Test func aNewcomerAsksWhichClusterItIs() {
        var bootstrap = Bootstrap(clusterID: 0, name: "infra2", members: members)
        for member in [1, 3] as [UInt64] { #expect(bootstrap.heard(says(member, .new)) == nil) }
        #expect(!bootstrap.isAtOdds)
        #expect(bootstrap.heard(says(1, .member, of: 9)) == .belongs(clusterID: 9))
    }

    @Test func standingsAreRead() throws {
        let standing = says(3, .member)
        #expect(standing.encoded().count == 17)
        #expect(try PeerStanding(decoding: standing.encoded()) == standing)
        var unknown = standing.encoded()
        unknown[16] = 3
        #expect(throws: DecodingFailure.self) { try PeerStanding(decoding: unknown) }
    }

    /// Processes that end at any time, answers that get lost, and as many lost directories as a
    /// cluster survives.
    @Test func nobodyWhoElectedBeginsAgain() {
        var elections = 0
        for seed in UInt64(0)..<3_000 {
            var founders = Founders(seed: seed)
            for _ in 0..<400 { founders.step() }
            #expect(!founders.hasForgotten, "seed \(seed)")
            elections += founders.elections.count
        }
        #expect(elections > 1_000)
    }
}

/// Members of a new cluster that ask each other, and those that have begun elect one another.
private struct Founders {
    private struct Founder {
        var isUp = false
        /// nil: its directory is there.
        var bootstrap: Bootstrap?
        var isEmpty = true
        var hasPromised = false
        /// Counts its directories.
        var life = 0
        /// Who voted for this process, with the life of each.
        var votes: [UInt64: Int] = [:]
    }

    private var random: SeededRandom
    private let members: [ReplicaMember]
    private var founders: [Founder]
    private var lossesLeft: Int
    /// The votes of each one that was won, and again with every further vote.
    private(set) var elections: [[UInt64: Int]] = []
    private(set) var hasForgotten = false

    private var quorum: Int { founders.count / 2 + 1 }

    init(seed: UInt64) {
        random = SeededRandom(seed: seed)
        let count = random.chance(2, in: 3) ? 3 : 5
        members = (0..<count).map { position in
            ReplicaMember(
                id: UInt64(position), name: "\(position)", peerHost: "", peerPort: position)
        }
        founders = Array(repeating: Founder(), count: count)
        lossesLeft = count - (count / 2 + 1)
    }

    mutating func step() {
        let (one, other) = (random.below(founders.count), random.below(founders.count))
        switch random.below(100) {
        case 0..<20: start(one)
        case 20..<25: end(one)
        case 25..<27 where lossesLeft > 0:
            end(one)
            lossesLeft -= 1
            founders[one] = Founder(life: founders[one].life + 1)
        case 27..<70 where one != other: ask(one, other)
        case 70..<75: vote(one, for: one)
        case 75...: vote(one, for: other)
        default: break
        }
    }

    private mutating func start(_ one: Int) {
        guard !founders[one].isUp else { return }
        founders[one].isUp = true
        guard founders[one].isEmpty else { return }
        founders[one].bootstrap = Bootstrap(clusterID: 7, name: "\(one)", members: members)
    }

    private mutating func end(_ one: Int) {
        (founders[one].isUp, founders[one].bootstrap, founders[one].votes) = (false, nil, [:])
    }

    private func standing(_ one: Int) -> PeerStanding {
        let founder = founders[one]
        let isWaiting = founder.isEmpty && founder.bootstrap == nil
        return PeerStanding(
            clusterID: 7, memberID: UInt64(one),
            phase: isWaiting ? .waiting : founder.hasPromised ? .member : .new)
    }

    /// A question says who asks; the answer may get lost.
    private mutating func ask(_ one: Int, _ other: Int) {
        guard founders[one].isUp, founders[other].isUp, founders[one].bootstrap != nil else {
            return
        }
        let (question, answer) = (standing(one), standing(other))
        tell(other, question)
        if random.chance(4, in: 5) { tell(one, answer) }
    }

    private mutating func tell(_ one: Int, _ standing: PeerStanding) {
        guard let outcome = founders[one].bootstrap?.heard(standing) else { return }
        founders[one].bootstrap = nil
        guard outcome == .begins else { return }
        founders[one].isEmpty = false
        let life = founders[one].life
        hasForgotten =
            hasForgotten || elections.contains { $0[UInt64(one), default: life] != life }
    }

    /// A candidate has its own vote on disk before it asks for others.
    private mutating func vote(_ one: Int, for other: Int) {
        guard founders[one].isUp, founders[other].isUp, !founders[one].isEmpty,
            one == other || !founders[other].votes.isEmpty
        else { return }
        founders[one].hasPromised = true
        founders[other].votes[UInt64(one)] = founders[one].life
        if founders[other].votes.count >= quorum { elections.append(founders[other].votes) }
    }
}
