import Basics
import CustomResources
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store

extension APIServer {
    /// The kind of a resource request. Another server may have established its definition a moment
    /// ago, so a kind counts as missing only after a linearizable read.
    func resolve(_ info: RequestInfo, known: ResourceKind?) async throws(APIError) -> ResourceKind {
        if let known, known.custom == nil { return known }
        guard info.group.contains(".") else { throw .unknownPath }
        do {
            try await customKinds.synchronize(known == nil ? .current : .local)
        } catch {
            if known == nil { throw APIError(error) }
        }
        guard let kind = Kinds.find(group: info.group, version: info.version, plural: info.resource)
        else { throw .unknownPath }
        return kind
    }

    /// The same for discovery, which answers from what it has if the store does not respond.
    func refreshDiscovery() async {
        let deadline: MonotonicTime = .now().advanced(milliseconds: 2000)
        guard let revision: Int64 = await currentRevision(by: deadline),
            !customKinds.reflects(revision)
        else { return }
        let done = Wakeup()
        let refresh: Task<Void, Never> = Task {
            try? await customKinds.synchronize(.current)
            done.signal()
        }
        await done.wait(until: deadline)
        refresh.cancel()
    }

    /// Needs no task and no timer if the store answers at once.
    private func currentRevision(by deadline: MonotonicTime) async -> Int64? {
        let (done, revision) = (Wakeup(), Locked<Int64?>(nil))
        // No object has the bare prefix as its key.
        let key: Bytes = ResourceKind.customResourceDefinition.key(namespace: "", name: "")
        cache.store.range(RangeRequest(.key(key))) { result in
            revision.withLock { $0 = try? result.get().revision }
            done.signal()
        }
        if revision.withLock({ $0 }) == nil { await done.wait(until: deadline) }
        return revision.withLock { $0 }
    }
}
