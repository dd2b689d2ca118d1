import Objects

/// Requests start on their event loop. This runs long work where it holds up no other connection.
func offLoop<Value, Failure: Error>(
    if isLong: Bool = true, _ work: () async throws(Failure) -> Value
) async throws(Failure) -> Value {
    guard isLong else { return try await work() }
    return try await withTaskExecutorPreference(globalConcurrentExecutor) {
        () async throws(Failure) -> Value in
        // Swift 6.3's optimizer drops the change of executor unless a synchronous call follows it.
        _ = Task.isCancelled
        return try await work()
    }
}

extension RequestInfo {
    /// Validating these compiles expressions, which can take long even for a small body.
    private static let compilingGroups: [String] = [
        "admissionregistration.k8s.io", "apiextensions.k8s.io", "resource.k8s.io",
    ]

    /// Discovery and OpenAPI leave the event loop only to make a document.
    var isDocument: Bool {
        target == .path && (path.hasPrefix("/api") || path.hasPrefix("/openapi"))
    }

    /// Whether the handler may run on the event loop. Lists and watches leave it when long.
    func isBrief(_ kind: ResourceKind?) -> Bool {
        guard let kind, kind.custom == nil else { return false }
        if !group.isEmpty, Self.compilingGroups.contains(group) { return false }
        return connection == nil && subresource != "log" && verb != "deletecollection"
    }
}
