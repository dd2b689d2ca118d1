import Basics
import Documents
import Objects

/// The parameters that name a point in the past.
extension HistoryQuery {
    /// The revision that a parameter names; without it and a default, the newest.
    func resolve(
        _ name: String, default fallback: String? = nil, _ past: Past, _ notes: inout [JSON]
    ) async throws(APIError) -> Int64 {
        guard let text: String = value(name) ?? fallback else { return past.newest }
        switch moment(text, past) {
        case .revision(let revision)?:
            guard revision <= past.newest else {
                throw .badRequest("revision \(revision) is after the newest, \(past.newest)")
            }
            if revision >= past.oldest { return revision }
        case .time(let time)?:
            if let first: WallTime = try await past.oldestTime(), time >= first {
                return try await past.revision(at: time)
            }
        case nil:
            throw .badRequest(
                "\(name): \"\(text)\" is not a revision, a duration such as 10m, or a time such "
                    + "as 2026-01-02T15:04:05Z")
        }
        let limit: String = try await past.retentionText()
        notes.append(.string("\(text) is before the retained history; \(limit)"))
        return past.oldest
    }

    private func moment(_ text: String, _ past: Past) -> Moment? {
        Moment(text, now: now())?.resolvingSeconds(newestRevision: past.newest)
    }

    func retained(_ parameter: String, _ past: Past) async throws(APIError) -> Int64? {
        guard let revision: Int64 = try number(parameter) else { return nil }
        guard revision <= past.newest else {
            throw .badRequest("revision \(revision) is after the newest, \(past.newest)")
        }
        if revision >= past.oldest { return revision }
        let limit: String = try await past.retentionText()
        throw .expired("revision \(revision) is no longer retained; \(limit)")
    }

    /// Unlike a diff, a rewind does not settle for the oldest retained revision.
    func target(_ past: Past, _ reach: Int64) async throws(APIError) -> Int64 {
        let text: String = value("to") ?? ""
        if case .time(let time)? = moment(text, past), time > now() {
            throw .badRequest("\(text) is in the future")
        }
        var notes: [JSON] = []
        let revision: Int64 = try await resolve("to", past, &notes)
        if let reason: String = notes.first?.stringValue { throw .expired(reason) }
        guard revision < reach else { return revision }
        let limit: String = try await past.narrowed(to: try namespace()).retentionText()
        throw .expired("\(text) is before the retained history; \(limit)")
    }
}
