public import Basics

/// One key as it stands at a revision, with etcd's bookkeeping.
public struct KeyValue: Sendable, Hashable {
    public var key: Bytes
    public var value: Bytes
    /// Revision of the put that made the key.
    public var createRevision: Int64
    /// Revision of the latest put.
    public var modRevision: Int64
    /// Puts since the key was made, that one included.
    public var version: Int64
    /// The lease the key hangs on; 0 for none.
    public var lease: Int64

    public init(
        key: Bytes, value: Bytes, createRevision: Int64, modRevision: Int64, version: Int64,
        lease: Int64 = 0
    ) {
        self.key = key
        self.value = value
        self.createRevision = createRevision
        self.modRevision = modRevision
        self.version = version
        self.lease = lease
    }
}

/// One change of one key, as watchers see it.
public struct Event: Sendable, Hashable {
    public enum Kind: UInt8, Sendable, Hashable {
        case put = 0
        case delete = 1
    }

    public var kind: Kind
    /// After a put the new state; after a delete only `key` and `modRevision` are set.
    public var keyValue: KeyValue
    /// The state before, when it was asked for, existed and is not compacted.
    public var previous: KeyValue?

    public init(kind: Kind, keyValue: KeyValue, previous: KeyValue? = nil) {
        self.kind = kind
        self.keyValue = keyValue
        self.previous = previous
    }
}
