import Identity
import Objects
import Rewinding

/// How far back the caller may read each object.
final class ReadAccess {
    private let request: HistoryRequest
    private let past: Past
    private var known: [AccessRequest: Int64?] = [:]

    init(_ request: HistoryRequest, _ past: Past) { (self.request, self.past) = (request, past) }

    /// The oldest revision at which the caller may read the object, or for an empty name list its
    /// kind, with the verb that allows it. Nil without permission.
    func reach(_ name: ObjectName) async throws(APIError) -> (oldest: Int64, verb: String)? {
        for verb in name.name.isEmpty ? ["list"] : ["list", "get"] {
            let access: AccessRequest = name.access(verb)
            if known.index(forKey: access) == nil {
                let isAllowed: Bool = try await request.caller.may(access)
                let oldest: Int64? =
                    isAllowed ? try await request.caller.visible(past, for: access).oldest : nil
                known.updateValue(oldest, forKey: access)
            }
            if let oldest: Int64 = known[access] ?? nil { return (oldest, verb) }
        }
        return nil
    }

    /// Throws unless the caller may read this at the revision, and notes it for the audit log.
    func require(_ name: ObjectName, at revision: Int64) async throws(APIError) {
        guard let (oldest, verb) = try await reach(name) else {
            request.touched?.add("list", name) { $0.isAllowed = false }
            throw name.access("list").refusal(request.user)
        }
        guard oldest <= revision else {
            let visible: Past = try await request.caller.visible(past, for: name.access(verb))
            let limit: String = try await visible.retentionText()
            throw .expired("revision \(revision) is outside the history; \(limit)")
        }
        request.touched?.add(verb, name)
    }
}
