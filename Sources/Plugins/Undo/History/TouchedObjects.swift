import Basics
public import Documents
public import Identity
import Objects
import Rewinding

/// Collects the REST requests that one call stands for, so that each can be audited.
public final class TouchedObjects: Sendable {
    public struct Entry: Sendable {
        /// Unlike a request for authorization, a create has its object's name.
        public let access: AccessRequest
        public let version: String
        public var isAllowed: Bool = true
        /// Whether the write is stored. It may be, although a later one made the call fail.
        public var isCommitted: Bool = false
        public var request: JSON?
        public var response: JSON?
        public var annotations: [String: String] = [:]
    }

    private struct State: Sendable {
        var entries: [Entry] = []
        var positions: [AccessRequest: Int] = [:]
    }

    private let state: Locked<State> = Locked(State())

    public init() {}

    /// In the order of their first attempts.
    public var entries: [Entry] { state.withLock { $0.entries } }

    /// A later attempt replaces an earlier one; an object has one read, one write and one deletion
    /// at most.
    func add(_ verb: String, _ name: ObjectName, _ fill: (inout Entry) -> Void = { _ in }) {
        var access: AccessRequest = name.access(verb)
        if verb == "create" { access.name = name.name }
        var entry = Entry(access: access, version: name.kind.version)
        fill(&entry)
        let slot: AccessRequest = name.access(
            ["get", "list", "delete"].contains(verb) ? verb : "update")
        state.withLock { state in
            if let position: Int = state.positions[slot] {
                state.entries[position] = entry
            } else {
                state.positions[slot] = state.entries.count
                state.entries.append(entry)
            }
        }
    }

    /// For an allowed read of a subresource.
    func addRead(_ access: AccessRequest, version: String) {
        state.withLock { $0.entries.append(Entry(access: access, version: version)) }
    }

    func markCommitted(_ name: ObjectName, revisions: String) {
        state.withLock { state in
            for position in ["update", "delete"].compactMap({ state.positions[name.access($0)] }) {
                state.entries[position].isCommitted = true
                state.entries[position].annotations[StagedCommit.revisionsKey] = revisions
            }
        }
    }
}
