import Basics

/// What the peers have announced, and what they were told.
struct Announcements {
    /// Announcements are repeated, because a broken connection may lose one.
    static let repeatTicks: UInt64 = 100

    /// Each peer's newest announcement since its last hello. It is kept while the peer is down.
    private(set) var heard: [UInt64: Announcement] = [:]
    /// The tick of the hello of each peer that has announced nothing since. None is in `heard`.
    private var silentSince: [UInt64: UInt64] = [:]
    /// The last announcement to all. It promises no more than the stored version allows.
    var told: Announcement = []

    /// It may be another process, of another release.
    mutating func greeted(by peer: UInt64, atTick tick: UInt64) {
        if !Mutant.isOn(.announcementOutlivesProcess) { heard[peer] = nil }
        silentSince[peer] = tick
    }

    mutating func take(_ announcement: Announcement, from peer: UInt64) {
        heard[peer] = announcement
        silentSince[peer] = nil
    }

    mutating func forget(_ peer: UInt64) { keep { $0 != peer } }

    mutating func keep(_ isKept: (UInt64) -> Bool) {
        heard = heard.filter { isKept($0.key) }
        silentSince = silentSince.filter { isKept($0.key) }
    }

    func supportedVersion(of peer: UInt64) -> ClusterVersion {
        heard[peer]?.contains(.readsOrigins) == true ? .origins : .initial
    }

    /// The peers that with this tick have been silent for three repeats since their hello.
    func overdue(atTick tick: UInt64) -> [UInt64] {
        guard !silentSince.isEmpty else { return [] }
        return silentSince.filter { $0.value + 3 * Self.repeatTicks == tick }.keys.sorted()
    }

    func check(version: ClusterVersion) throws(BrokenInvariant) {
        try require(
            silentSince.keys.allSatisfy { heard[$0] == nil },
            "no announcement counts after its sender's next hello")
        try require(
            told.clusterVersion <= version
                && (!told.contains(.takesOrigins) || version >= .origins),
            "a version is stored before it is announced")
    }
}
