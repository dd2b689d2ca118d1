package import Basics
package import Diagnosis
package import Objects

/// What the search for a cause asks of the history. It lacks what the caller may not read.
package protocol RecordedPast {
    /// The object that the id names, or all of its list.
    func objects(_ id: ObjectID, at revision: Int64) async throws(APIError) -> [Object]
    /// The objects whose names start with that of `stem`, each with the revision of its creation.
    func objects(startingWith stem: ObjectID, at revision: Int64) async throws(APIError)
        -> [(object: Object, created: Int64)]
    /// The last revision that is not after the time.
    func revision(at time: WallTime) async throws(APIError) -> Int64
    /// By anyone, controllers included.
    func wasDeleted(_ id: ObjectID, after revision: Int64) async throws(APIError) -> Bool
}

/// What one action of an API client did to one object.
package struct Touch: Sendable {
    /// The action's number, as `martlet changes` lists it.
    package let change: Int64
    package let object: ObjectID
    /// From the start of its first commit to its last write.
    let revisions: ClosedRange<Int64>
    let time: WallTime

    package init(change: Int64, object: ObjectID, revisions: ClosedRange<Int64>, time: WallTime) {
        (self.change, self.object, self.revisions, self.time) = (change, object, revisions, time)
    }
}

/// The touches of one action that bear on a finding.
package struct Suspect: Sendable {
    /// Oldest first, and never empty.
    package let touches: [Touch]

    package var change: Int64 { touches[0].change }
    var time: WallTime { touches[0].time }
    /// The last revision without them, and the first with them all.
    var before: Int64 { touches[0].revisions.lowerBound - 1 }
    var after: Int64 { touches.reduce(0) { max($0, $1.revisions.upperBound) } }

    /// One for each action, newest first.
    static func group(_ touches: [Touch]) -> [Suspect] {
        let ordered = touches.sorted { $0.revisions.lowerBound < $1.revisions.lowerBound }
        return Dictionary(grouping: ordered, by: \.change).values.map(Suspect.init)
            .sorted { $0.before > $1.before }
    }

    func touched(_ id: ObjectID) -> Bool { touches.contains { $0.object == id } }
}
