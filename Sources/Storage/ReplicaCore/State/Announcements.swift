import Basics

/// What the peers have announced, and what they were told.
struct Announcements {
    /// Announcements are repeated, because a broken connection may lose one.
    static let repeatTicks: UInt64 = 100

    /// Each peer's newest announcement since its last hello. It is kept while the peer is down.
    private(set) var heard: [UInt64: Announcement] = [:]
    /// The tick of each peer's last hello.
    private var greetedAt: [UInt64: UInt64] = [:]
    /// The last announcement to all. It promises no more than the stored version allows.
    var told: Announcement = []

    /// It may be another process, of another release.
    mutating func greeted(by peer: UInt64, atTick tick: UInt64) {
        if !Mutant.isOn(.announcementOutlivesProcess) { heard[peer] = nil }
        greetedAt[peer] = tick
    }

    mutating func take(_ announcement: Announcement, from peer: UInt64) {
        heard[peer] = announcement
    }

    mutating func forget(_ peer: UInt64) { keep { $0 != peer } }

    mutating func keep(_ isKept: (UInt64) -> Bool) {
        heard = heard.filter { isKept($0.key) }
        greetedAt = greetedAt.filter { isKept($0.key) }
    }

    func supportedVersion(of peer: UInt64) -> ClusterVersion {
        heard[peer]?.newestVersion ?? .unknown
    }

    /// The peers that with this tick have had three repeats since their hello to announce support
    /// for a version, and have not.
    func overdue(atTick tick: UInt64, for version: ClusterVersion) -> [UInt64] {
        greetedAt.compactMap { peer, since in
            since + 3 * Self.repeatTicks == tick && supportedVersion(of: peer) < version
                ? peer : nil
        }.sorted()
    }

    func check(version: ClusterVersion) throws(BrokenInvariant) {
        try require(told.clusterVersion <= version, "a version is stored before it is announced")
    }
}
