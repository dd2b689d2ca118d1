import Basics
package import Identity
import Journal
import Objects
import Pipeline
import Rewinding
import Store

extension AccessRequest {
    /// Ends a sentence about what a user without that permission does not get.
    package static let historyAdvice: String =
        "values older than five minutes need the ClusterRole martlet:history-reader"

    /// The permission to read values from before the `RecentPast`, in a namespace or in all.
    /// Its verb and its group are both unusual, so that only a role for everything includes it.
    package static func history(in namespace: String) -> AccessRequest {
        AccessRequest(verb: "use", group: "martlet.io", resource: "history", namespace: namespace)
    }
}

/// Which earlier values an answer may show, of the objects that the caller may read.
///
/// Who changed which field, and when, is no value. An undo may use the values that it hides.
final class PastValues {
    static let note: String = "some values are hidden: " + AccessRequest.historyAdvice

    private let request: HistoryRequest
    private let past: Past
    private var start: Int64?
    private var allowed: [String: Bool] = [:]

    init(_ request: HistoryRequest, _ past: Past) { (self.request, self.past) = (request, past) }

    /// For all that a namespace, or else the cluster, held at the revision.
    func mayShow(in namespace: String, at revision: Int64) async throws(APIError) -> Bool {
        if try await revision >= recentStart() { return true }
        if let known: Bool = allowed[namespace] { return known }
        let isAllowed: Bool = try await request.caller.may(.history(in: namespace))
        allowed[namespace] = isAllowed
        return isAllowed
    }

    /// For one object. A version counts as recent for as long as it is stored, however old it is.
    func mayShow(_ name: ObjectName, at revision: Int64) async throws(APIError) -> Bool {
        let revision: Int64 = max(revision, past.oldest)
        if try await mayShow(in: name.home, at: revision) { return true }
        let kept: KeyValue? = try await past.value(name.key, at: try await recentStart())
        return kept?.modRevision ?? .max <= revision
    }

    func require(in namespace: String, at revision: Int64) async throws(APIError) {
        if try await mayShow(in: namespace, at: revision) { return }
        var refusal: APIError = AccessRequest.history(in: namespace).refusal(request.user)
        refusal.message += "; " + AccessRequest.historyAdvice
        throw refusal
    }

    /// Hides the sides of a change between these revisions that the caller may not see.
    func conceal(_ change: inout ObjectChange, from: Int64, to: Int64) async throws(APIError) {
        if change.before != nil {
            change.hidesBefore = try await !mayShow(change.subject, at: from)
        }
        if change.after != nil { change.hidesAfter = try await !mayShow(change.subject, at: to) }
    }

    private func recentStart() async throws(APIError) -> Int64 {
        if let start { return start }
        let found: Int64
        do { found = try await request.recentPast.start() } catch { throw APIError(error) }
        start = min(found, past.newest)
        return min(found, past.newest)
    }
}
