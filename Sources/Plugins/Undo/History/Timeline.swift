import Basics
import Objects
import Rewinding
import Store

/// The changes of one name, newest first, across deletions.
struct Timeline {
    private let past: Past
    private let subject: ObjectName
    /// The next change is at or before this revision.
    private(set) var position: Int64
    /// Finding these scans the history, so it waits until the walk reaches a gap.
    private var deletions: [Int64]?

    /// With `deletions`, which are the revisions of those that matter, none are searched for.
    init(
        _ past: Past, _ subject: ObjectName, from revision: Int64? = nil, deletions: [Int64]? = nil
    ) {
        self.deletions = deletions
        self.past = past
        self.subject = subject
        position = min(revision ?? past.newest, past.newest)
    }

    mutating func next() async throws(APIError) -> ObjectChange? {
        guard position >= past.oldest else { return nil }
        let current: KeyValue? = try await past.value(subject.key, at: position)
        var change = ObjectChange(subject: subject, after: try Past.decode(current, subject.kind))
        if let current {
            change.revision = current.modRevision
        } else if let deletion: Int64 = try await lastDeletion() {
            change.revision = deletion
        } else {
            return nil
        }
        if current?.version == 1 { change.time = change.after?.creationTimestamp }
        position = try await past.attribute(&change) - 1
        // A read inside a commit sees all of it. Without a journal entry its start is not known.
        while position >= past.oldest {
            let previous: KeyValue? = try await past.value(subject.key, at: position)
            if previous?.modRevision != current?.modRevision {
                change.before = try Past.decode(previous, subject.kind)
                return change
            }
            position -= 1
        }
        change.isOldest = current != nil && current?.version != 1
        return change
    }

    /// Goes back to a version whose deletion had not begun. The revision is the last that had it.
    mutating func nextIntactVersion() async throws(APIError) -> (Object, Int64)? {
        while let change = try await next() {
            if let object = change.before, !object.isBeingDeleted { return (object, position) }
        }
        return nil
    }

    private mutating func lastDeletion() async throws(APIError) -> Int64? {
        if deletions == nil {
            var found: [Int64] = []
            try await past.deletions(in: .key(subject.key), after: 0) {
                found.append($0.keyValue.modRevision)
            }
            deletions = found
        }
        let limit: Int64 = position
        return deletions?.last { $0 <= limit }
    }
}
