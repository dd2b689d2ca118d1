import Raft

/// What can happen to one member.
enum SearchInput: Numbered {
    case message(Message)
    case change(MembershipChange)
    /// A linearizable read, which must see the entries that were committed when it began.
    case read(committed: UInt64)
    case timeout, heartbeat, write, crash, snapshot, stall, sync

    /// The bound that it counts against.
    var bound: SearchBounds.Name? {
        switch self {
        case .timeout: .timeouts
        case .write: .entries
        case .read: .reads
        case .change: .changes
        case .crash: .crashes
        case .snapshot: .snapshots
        case .stall: .stalls
        case .heartbeat: .heartbeats
        case .message, .sync: nil
        }
    }

    /// Whether it depends on nothing but its member.
    var isSpontaneous: Bool {
        switch self {
        case .message, .read: false
        default: true
        }
    }

    var message: Message? { if case .message(let message) = self { message } else { nil } }

    var text: String {
        switch self {
        case .message(let message):
            "gets from \(message.from) in term \(message.term): \(message.body.text)"
        case .change(let change):
            "proposes " + change.steps.map { "\($0.action) \($0.id)" }.joined(separator: ", ")
        case .timeout: "times out"
        case .heartbeat: "sends heartbeats"
        case .write: "proposes a write"
        case .read: "begins a read"
        case .crash: "loses power and restarts"
        case .snapshot: "compacts its log"
        case .stall: "has its disk stall"
        case .sync: "completes its sync"
        }
    }
}
