/// What all clients of a new store saw.
public struct StoreHistory: Sendable {
    public var operations: [LoadOperation]
    /// Of each watcher of everything from revision 2 on, in order, across its streams.
    public var watchers: [[WatchSighting]]

    public init(operations: [LoadOperation] = [], watchers: [[WatchSighting]] = []) {
        self.operations = operations
        self.watchers = watchers
    }
}
