import Objects

/// Requests start on their event loop. Long work prefers this executor, where it holds up no other
/// connection. Nil keeps the current one.
func offLoop(if isLong: Bool = true) -> (any TaskExecutor)? {
    isLong ? globalConcurrentExecutor : nil
}

extension RequestInfo {
    /// Whether the handler may run on the event loop. Lists and watches leave it when long.
    func isBrief(_ kind: ResourceKind?) -> Bool {
        guard let kind, kind.custom == nil else { return false }
        return connection == nil && subresource != "log" && verb != "deletecollection"
    }
}
