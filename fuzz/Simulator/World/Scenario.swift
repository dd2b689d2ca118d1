public import Basics
import Keyspace
public import ReplicaCore

/// What one seed does: which faults, how often, how fast everything is. Drawn anew for every seed,
/// with some faults left out altogether, because a fault that is always on hides others.
public struct Scenario: Sendable {
    /// At the beginning.
    public var replicas = 3
    /// That there can be, 7 at most.
    var places = 3
    var clients = 4
    /// In a rush, more clients come, and think little: many entries and reads are on their way at a
    /// time.
    public var rushingClients = 0
    var watchers = 2
    var keys = 6

    // Times are microseconds.
    var delayMin: UInt64 = 200
    var delayMax: UInt64 = 3_000
    /// In ten thousand packets.
    var lossPer10000 = 0
    var duplicatePer10000 = 0
    /// Packets that take up to `lateMax` longer, and overtake each other.
    var latePer10000 = 0
    var lateMax: UInt64 = 500_000
    /// How late a message may be heard: on its way, held up by a link and then by a paused process.
    var latestDelivery: UInt64 { lateMax + 10_000_000 }
    var syncMin: UInt64 = 100
    var syncMax: UInt64 = 2_000
    var faultInterval: UInt64 = 400_000
    var thinkMax: UInt64 = 60_000
    var isStorm = false
    /// Half of what clients ask for is to keep a lease alive.
    var isOfLeases = false
    /// Clients change users and whether rights count, and some have none.
    var hasUsers = false
    /// How far clocks run fast or slow, in thousandths.
    public var driftPerMille: UInt64 = 0
    /// Times how long a sync takes when nothing is wrong.
    var diskSlowness: UInt64 = 1

    public var faults: [FaultKind] = []
    /// Every second fault is a change of members.
    var isOfMembers: Bool = false
    /// Every second fault is damage to a log, which needs a moment when all else is whole.
    var isOfDamage: Bool = false
    /// The run waits for all leases to end and for a calm minute, which takes most of its steps.
    var isPatient: Bool = false
    /// Slow disks and links outlast the other faults.
    var staysSlow: Bool = false
    /// Once all else has healed, followers' disks hang while the operator changes the members.
    public private(set) var hangsDisks: Bool = false
    /// At the very end, the operator restores a member under its old id.
    var restoresOldID: Bool = true

    private var changesMembers: Bool { faults.contains(.churn) || faults.contains(.splitChange) }

    var hasDefaultTimeouts: Bool {
        (heartbeatMilliseconds, electionMilliseconds) == (50, 300)
    }

    // Settings of the replicas.
    public var heartbeatMilliseconds: UInt64 = 50
    public var electionMilliseconds: UInt64 = 300
    var snapshotLogBytes: UInt64 = 8_192
    var segmentBytes: UInt64 = 4_096
    var entriesInMemoryMax = 100
    /// For followers behind; 0 is that they take a snapshot.
    var entryBytesInMemoryMax = 1 << 20
    var inflightMessagesMax = 16
    var messageBytesMax = 1024
    public private(set) var inflightBytesMax = Limits.inflightBytesMax
    public private(set) var uncommittedBytesMax = Limits.uncommittedBytesMax
    public private(set) var hasReadLeases = false
    var recentEventBytesMax = 2_048
    var compactionRecords = 20
    /// Of the keyspace's buffer.
    private var commitBytes: Int = 32 << 10
    private var commitMilliseconds: UInt64 = 1_000
    /// Whether each batch of several changes goes to the file in pieces.
    private var splitsChanges: Bool = false
    /// In a third of the runs. Not drawn by itself, so that recorded seeds keep their events.
    private var packsRecords: Bool { recentEventBytesMax == 2_000 }
    /// How long a snapshot may be on its way, in microseconds.
    var streamMax: UInt64 = 200_000
    var hashCheckMilliseconds: UInt64 = 20_000
    /// The scrubber reads so many bytes every so many microseconds.
    var scrubBytes = 4_000
    var scrubInterval: UInt64 = 1_000_000
    /// By replica, with witnesses among them; empty if all are alike.
    var priorities: [Int8] = []

    public init(_ random: inout SeededRandom) {
        replicas = [1, 3, 3, 3, 3, 3, 3, 4, 5, 5, 5, 7][random.below(12)]
        clients = 2 + random.below(4)
        watchers = 1 + random.below(3)
        keys = 2 + random.below(6)
        drawSpeeds(&random)
        drawSettings(&random)
        for fault in FaultKind.allCases where fault.share > 0 && random.chance(fault.share, in: 100)
        {
            faults.append(fault)
        }
        places = replicas
        if changesMembers { places = min(7, replicas + random.below(5)) }
        if faults.contains(.learner) { places = max(places, min(7, replicas + 1)) }
        drawLimits(&random)
        hasReadLeases = random.chance(1, in: 2) && mayHaveReadLeases
        hasUsers = random.chance(1, in: 5)
        if random.chance(1, in: 3) { priorities = (0..<7).map { _ in Int8(random.below(4) - 1) } }
        drawEmphasis(random)
    }

    /// From a generator of its own, so that a recorded seed keeps its other draws.
    private mutating func drawEmphasis(_ origin: SeededRandom) {
        var origin: SeededRandom = origin
        var random = SeededRandom(seed: origin.next())
        isPatient = random.chance(1, in: 10)
        if random.chance(1, in: 8) { staySlow() }
        isOfMembers = random.chance(1, in: 4)
        isOfDamage = !isOfMembers && random.chance(1, in: 4)
        hangsDisks = random.chance(1, in: 8)
        commitBytes = [8 << 10, 32 << 10, 1 << 20][random.below(3)]
        commitMilliseconds = [50, 1_000, 30_000][random.below(3)]
        splitsChanges = random.chance(1, in: 8)
        if isOfDamage { faults += [FaultKind.bitRot, .powerCut].filter { !faults.contains($0) } }
        guard isOfMembers else { return }
        faults += [FaultKind.churn, .rashChange].filter { !faults.contains($0) }
        places = max(places, min(7, replicas + 2))
    }

    /// The limits must let one sync of seconds carry all that comes in meanwhile.
    private mutating func staySlow() {
        staysSlow = true
        leaveOut(["limits"])
        (inflightMessagesMax, messageBytesMax) = (64, 1 << 20)
    }

    private mutating func drawSpeeds(_ random: inout SeededRandom) {
        delayMax = UInt64(500 + random.below(6_000))
        if random.chance(1, in: 2) { lossPer10000 = random.below(3_000) }
        if random.chance(1, in: 2) { duplicatePer10000 = random.below(2_000) }
        if random.chance(1, in: 2) { latePer10000 = random.below([1_000, 6_000][random.below(2)]) }
        lateMax = [20_000, 500_000, 3_000_000][random.below(3)]
        syncMax = UInt64(200 + random.below(10_000))
        // In a storm, terms are too short for much to be committed in them.
        isStorm = random.chance(1, in: 4)
        faultInterval = UInt64(
            isStorm ? 40_000 + random.below(200_000) : 200_000 + random.below(1_500_000))
        thinkMax = UInt64(5_000 + random.below([20_000, 100_000, 1_000_000][random.below(3)]))
        if random.chance(1, in: 4) {
            rushingClients = 3 + random.below(5)
            thinkMax = UInt64(500 + random.below(5_000))
            // As many faults as elsewhere, in less time.
            faultInterval = max(40_000, faultInterval / 5)
        }
        isOfLeases = random.chance(1, in: 5)
        driftPerMille = [0, 10, 100, 300][random.below(4)]
        diskSlowness = random.chance(1, in: 4) ? UInt64(5 + random.below(20)) : 1
    }

    private mutating func drawSettings(_ random: inout SeededRandom) {
        if random.chance(1, in: 2) {
            heartbeatMilliseconds = [10, 20, 50, 100][random.below(4)]
            electionMilliseconds = heartbeatMilliseconds * UInt64(2 + random.below(10))
        }
        snapshotLogBytes = UInt64(2_048 << random.below(5))
        segmentBytes = UInt64(2048 << random.below(4))
        entriesInMemoryMax = [4, 20, 60, 200][random.below(4)]
        inflightMessagesMax = 1 + random.below(16)
        messageBytesMax = 64 << random.below(6)
        recentEventBytesMax = [400, 2_000, 20_000][random.below(3)]
        compactionRecords = [2, 10, 500][random.below(3)]
        streamMax = [50_000, 200_000, 3_000_000][random.below(3)]
        hashCheckMilliseconds = [500, 5_000, 20_000][random.below(3)]
        scrubBytes = [400, 4_000, 1 << 20][random.below(3)]
        scrubInterval = [200_000, 1_000_000, 10_000_000][random.below(3)]
        entryBytesInMemoryMax = [0, 0, 8_192, 1 << 20][random.below(4)]
    }

    /// Few entries' worth on some seeds, where leaders refuse proposals and hold entries back.
    ///
    /// What replicas propose by themselves has to get in, too: the hashes that seven of them report
    /// at a time fit the least of these.
    private mutating func drawLimits(_ random: inout SeededRandom) {
        if random.chance(1, in: 3) {
            inflightBytesMax = [1, 100, 400, 2_000][random.below(4)]
        }
        if random.chance(1, in: 3) { uncommittedBytesMax = [500, 1_500, 5_000][random.below(3)] }
    }

    /// Whether the clocks keep to what leases of reads rest on.
    ///
    /// A lease is half of an election timeout's ticks on the clock of the leader, from when it
    /// asked. Who answered votes for nobody for all of those ticks on a clock of its own; of these
    /// the first may come at once, and the others a quarter early. So the fastest clock must not
    /// come to the end of the second before the slowest comes to the end of the first. A clock that
    /// jumps ahead makes a tick come at once each time.
    ///
    /// Pauses do no harm: a lease is looked at in the round that takes the read in. If its answer
    /// comes late, or from a newer state, the read still stands between its call and its answer.
    /// Who is paused or starts anew counts fewer ticks.
    public var mayHaveReadLeases: Bool {
        guard !faults.contains(.clockJump) else { return false }
        let ticks = electionMilliseconds / heartbeatMilliseconds
        return 3 * (ticks - 1) * (1000 - driftPerMille) > 2 * ticks * (1000 + driftPerMille)
    }

    /// What the replicas are told of it.
    public func set(_ settings: inout ReplicaSettings) {
        settings.heartbeatMilliseconds = heartbeatMilliseconds
        settings.electionMilliseconds = electionMilliseconds
        settings.hasReadLeases = hasReadLeases
        settings.restsWhenIdle = true
        settings.snapshotLogBytes = snapshotLogBytes
        settings.logSegmentBytes = segmentBytes
        settings.entriesInMemoryMax = entriesInMemoryMax
        settings.entryBytesInMemoryMax = entryBytesInMemoryMax
        settings.inflightMessagesMax = inflightMessagesMax
        settings.messageBytesMax = messageBytesMax
        settings.inflightBytesMax = inflightBytesMax
        settings.uncommittedBytesMax = uncommittedBytesMax
        settings.keyspace.recentEventBytesMax = recentEventBytesMax
        settings.keyspace.compactionRecordsPerApply = compactionRecords
        settings.keyspace.buffer.commitBytes = commitBytes
        settings.commitMilliseconds = commitMilliseconds
        if splitsChanges {
            (settings.keyspace.buffer.changeBytesMax, settings.keyspace.deletedKeysPerPage) = (0, 1)
        }
        if packsRecords { settings.keyspace.packing = .eager }
        settings.hashCheckMilliseconds = hashCheckMilliseconds
        // Five election timeouts, which many partitions outlast.
        settings.outOfServiceMilliseconds = 0
        // In the same proportion to the election timeout as the defaults.
        settings.stallMilliseconds = 10_000 * min(electionMilliseconds, 300) / 300
        settings.followsStoredAddresses = faults.contains(.move)
        settings.defragmentBytesMin = faults.contains(.defragment) ? 1 : 0
        settings.defragmentCheckMilliseconds = 200
    }

    /// What `leaveOut` knows beside the faults.
    public static let weather = (Catalog.conditions + Catalog.features).map(\.name)

    /// Puts what was chosen in the place of what was drawn.
    mutating func steer(_ steering: Steering, _ random: inout SeededRandom) {
        var spares: Int = places - replicas
        if steering.choosesFaults {
            faults = steering.faults
            leaveOut(Catalog.conditions.map(\.name))
            bringIn(steering.only, &random)
            (isOfMembers, isOfDamage, restoresOldID) = (false, false, false)
            faultInterval = min(faultInterval, 3_000 * electionMilliseconds)
            hasReadLeases = hasReadLeases && mayHaveReadLeases
            if replicas < steering.replicaRange.lowerBound { replicas = 3 }
            replicas = min(replicas, steering.replicaRange.upperBound)
            spares = changesMembers ? 2 : 0
        }
        leaveOut(steering.without)
        if !changesMembers, !faults.contains(.learner) { spares = 0 }
        replicas = steering.replicas ?? replicas
        places = min(Steering.replicasMax, replicas + spares + steering.newcomers)
    }

    /// Leaves out the drawn faults that are not named.
    mutating func keep(_ names: [String]) { faults.removeAll { !names.contains($0.rawValue) } }

    /// An application brings its own clients. Its replicas have the default timeouts, and leave out
    /// the smallest settings, which cost much time and change nothing that a client can see.
    mutating func suitApplication(_ random: inout SeededRandom) {
        (clients, rushingClients, priorities) = (0, 0, [])
        (heartbeatMilliseconds, electionMilliseconds) = (50, 300)
        hasReadLeases = hasReadLeases && mayHaveReadLeases
        (snapshotLogBytes, segmentBytes) = (16 * snapshotLogBytes, 8 * segmentBytes)
        (commitBytes, commitMilliseconds, splitsChanges) = (1 << 20, 30_000, false)
        (inflightMessagesMax, messageBytesMax, recentEventBytesMax) = (64, 1 << 20, 20_000)
        (scrubInterval, hashCheckMilliseconds) = (10_000_000, 20_000)
        // A store that is mostly down would leave the application no time for its mistakes.
        if random.chance(2, in: 3) {
            (lossPer10000, latePer10000, diskSlowness) = (lossPer10000 / 10, latePer10000 / 10, 1)
            faultInterval += 1_000_000
        }
    }

    private mutating func bringIn(_ names: [String], _ random: inout SeededRandom) {
        if names.contains("loss") { lossPer10000 = 300 + random.below(2_700) }
        if names.contains("duplicates") { duplicatePer10000 = 300 + random.below(1_700) }
        if names.contains("late") { latePer10000 = 300 + random.below(2_700) }
        if names.contains("drift") { driftPerMille = [10, 100, 300][random.below(3)] }
        if names.contains("slowness") {
            diskSlowness = UInt64(5 + random.below(20))
            staySlow()
        }
        if names.contains("hungDisk") { hangsDisks = true }
        if names.contains("rush") {
            rushingClients = 3 + random.below(5)
            thinkMax = UInt64(500 + random.below(5_000))
        } else {
            // So that the steps go to the faults, and not to a moment's requests.
            thinkMax = max(thinkMax, 100_000)
        }
    }

    private mutating func leaveOut(_ names: [String]) {
        faults.removeAll { ([$0] + $0.general).map(\.rawValue).contains(where: names.contains) }
        if names.contains("loss") { lossPer10000 = 0 }
        if names.contains("duplicates") { duplicatePer10000 = 0 }
        if names.contains("late") { latePer10000 = 0 }
        if names.contains("rush") { rushingClients = 0 }
        if names.contains("drift") { driftPerMille = 0 }
        if names.contains("slowness") { (diskSlowness, staysSlow) = (1, false) }
        if names.contains("hungDisk") { hangsDisks = false }
        if names.contains("lostDirectory") { restoresOldID = false }
        if names.contains("watchers") { watchers = 0 }
        if names.contains("limits") {
            inflightBytesMax = Limits.inflightBytesMax
            uncommittedBytesMax = Limits.uncommittedBytesMax
        }
        if names.contains("readLeases") { hasReadLeases = false }
        if names.contains("users") { hasUsers = false }
        if names.contains("priorities") { priorities = [] }
    }

    private var raftText: String {
        let leases = hasReadLeases ? ", leases of reads" : ""
        let ranks: String = priorities.isEmpty ? "" : ", priorities \(priorities)"
        return "heartbeat \(heartbeatMilliseconds) ms, election \(electionMilliseconds) ms, "
            + "\(inflightBytesMax) bytes in flight, \(uncommittedBytesMax) uncommitted\(leases)"
            + ranks
    }

    /// For the trace.
    var description: String {
        "\(replicas) to \(places) replicas, \(clients) and \(rushingClients) clients, \(keys) "
            + "keys; loss \(lossPer10000), duplicates \(duplicatePer10000), late "
            + "\(latePer10000) of 10000 by up to \(lateMax / 1000) ms; \(raftText); disks "
            + "\(diskSlowness) times slow, clocks off by \(driftPerMille) per mille"

            + "\(hasUsers ? ", users" : "")\(isStorm ? ", storm" : ""); faults: "
            + faults.map(\.rawValue).joined(separator: ", ")
    }
}

/// What can go wrong beside the weather of the network.
public enum FaultKind: String, Sendable, CaseIterable {
    case partition, oneWay, isolate, clog, kill, powerCut, blackout, pause, slowDisk
    case clockJump, wallClockSet
    case syncError, fullDisk, lowDisk, bitRot, spareRot, misdirectedWrite, misread, keyspaceRot
    case wrongState, lostDirectory
    case snapshotCut
    case transfer, churn
    case learner, lostLearner, removedJoiner
    case defragment, move
    case isolateLeader, oneWayLink, bridge, flap, splitChange
    case rashChange

    /// The faults of which it is a special case, and with which it is left out.
    fileprivate var general: [FaultKind] {
        switch self {
        case .isolateLeader: [.isolate]
        case .oneWayLink: [.oneWay]
        case .bridge, .flap: [.partition]
        case .splitChange: [.partition, .churn]
        case .rashChange: [.churn, .kill]
        default: []
        }
    }

    /// In how many of a hundred seeds it happens.
    var share: Int {
        switch self {
        case .partition, .kill, .powerCut: 60
        case .oneWay, .isolate, .clog, .pause, .slowDisk, .transfer: 40
        case .blackout, .snapshotCut, .wallClockSet: 30
        case .clockJump: 15
        case .syncError, .fullDisk, .lowDisk, .bitRot, .misdirectedWrite, .misread: 20
        case .keyspaceRot, .lostDirectory, .churn, .removedJoiner, .spareRot, .wrongState: 20
        case .learner, .defragment: 30
        case .move: 20
        // It comes with `Scenario.isOfMembers`.
        case .rashChange: 0
        case .lostLearner: 70
        case .isolateLeader, .oneWayLink, .bridge, .flap, .splitChange: 10
        }
    }
}
