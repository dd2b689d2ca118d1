/// What cannot be read of one backup.
package struct Damage: Codable, Sendable, Hashable {
    package let reason: String
    /// Nil if nothing of the backup can be restored.
    package let places: Set<VolumePlace>?
    /// In a repository, the ids of the snapshots that hold the damaged parts.
    package var snapshots: [String]?

    package init(_ reason: String, places: Set<VolumePlace>? = nil) {
        (self.reason, self.places) = (reason, places)
    }
}

/// The result of one verification.
package struct Reading: Codable, Sendable, Hashable {
    package enum Scope: Codable, Sendable, Hashable {
        /// Every byte of the backup with this id.
        case backup(String)
        /// Of a repository: whether all data is there, without reading it.
        case structure
        /// The structure, and one of `Findings.sliceCount` parts of the data.
        case slice(Int)
        case everything
    }

    package let scope: Scope
    /// Seconds since 1970.
    package let time: Int64
    /// By the id of the backup.
    package var damaged: [String: Damage] = [:]
    /// Set if a repository is damaged, whose backups share their data.
    package var fault: String?
    /// The repository's files that are damaged and still in use.
    package var packs: Set<String> = []
    /// The backups for which `damaged` tells what the fault has cost them.
    package var surveyed: Set<String> = []
    /// Whether the damaged data was first taken out of use, as far as that is possible.
    package var followsRepair: Bool = false

    package init(_ scope: Scope, time: Int64) { (self.scope, self.time) = (scope, time) }
}

/// What the verifications of one destination have found. Times are seconds since 1970.
package struct Findings: Codable, Sendable, Hashable {
    package static let sliceCount: Int = 28

    /// By the id of a backup: when it was last read by itself.
    package private(set) var reads: [String: Int64] = [:]
    /// By slice: when it was last read.
    package private(set) var slices: [Int: Int64] = [:]
    package private(set) var firstRead: Int64?
    package private(set) var lastRead: Int64?
    package private(set) var damaged: [String: Damage] = [:]
    /// These three are as in `Reading`. While there is a fault, only a surveyed backup can be good.
    package private(set) var fault: String?
    package private(set) var packs: Set<String> = []
    package private(set) var surveyed: Set<String> = []
    /// Whether a new backup could share damaged data that no repair has dealt with.
    package private(set) var needsRepair: Bool = false
    /// When a fault was last seen to be gone.
    package private(set) var healed: Int64?

    package init() {}

    /// Only a reading that would have seen a known damage can clear it.
    package mutating func record(_ reading: Reading) {
        switch reading.scope {
        case .backup(let id):
            reads[id] = reading.time
            if fault == nil || reading.damaged[id] != nil { damaged[id] = reading.damaged[id] }
            if reading.fault != nil { (fault, needsRepair) = (reading.fault, true) }
        case .structure: return survey(reading)
        case .slice(let number):
            slices[number] = reading.time
            survey(reading)
        case .everything:
            for number in 0..<Self.sliceCount { slices[number] = reading.time }
            survey(reading)
        }
        (firstRead, lastRead) = (min(firstRead ?? .max, reading.time), reading.time)
    }

    private mutating func survey(_ reading: Reading) {
        if reading.scope == .everything {
            needsRepair = reading.fault != nil && !reading.followsRepair
        } else if needsRepair
            || reading.fault != nil && (fault == nil || !reading.packs.isSubset(of: packs))
        {
            // The extent of the damage is not known before everything has been read.
            (fault, needsRepair, surveyed) = (reading.fault ?? fault, true, [])
            return packs.formUnion(reading.packs)
        }
        if fault != nil, reading.fault == nil { healed = reading.time }
        // A reading that could not say what is damaged does not make known packs good.
        if reading.scope != .everything, reading.fault != nil, reading.surveyed.isEmpty {
            return surveyed = []
        }
        (fault, packs, damaged) = (reading.fault, reading.packs, reading.damaged)
        surveyed = fault == nil ? [] : reading.surveyed
    }

    /// Drops what is known of backups that are gone or have been replaced.
    package mutating func forget(where isGone: (String) -> Bool) {
        reads = reads.filter { !isGone($0.key) }
        damaged = damaged.filter { !isGone($0.key) }
    }

    package func damage(of id: String) -> Damage? {
        guard fault != nil, !surveyed.contains(id) else { return damaged[id] }
        return Damage("it has not been checked since damage was found in its repository")
    }

    /// Since when all of a backup that was made at that time has been read; nil if it has not.
    package func readBack(of id: String, made: Int64) -> Int64? {
        let all = slices.count == Self.sliceCount ? slices.values.min() : nil
        return [reads[id], all.flatMap { $0 >= made ? $0 : nil }].compactMap { $0 }.max()
    }
}
