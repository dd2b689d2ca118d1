import Basics
import Documents
import Kinds
import Objects
import Rewinding
import Store

/// Words the notes of a history call.
struct Wording {
    private static let remaindersMax: Int = 5000

    /// The call's own.
    let namespace: String?

    func sentences(_ remainders: [Outcome.Remainder]) -> [String] {
        let shown: [String] = remainders.prefix(Self.remaindersMax).map {
            "\(place($0.name)) \($0.text)"
        }
        let rest: Int = remainders.count - shown.count
        return shown + (rest > 0 ? ["\(rest) more objects are left out"] : [])
    }

    /// The first few, and the number of the others.
    static func list(_ names: [String]) -> String {
        let rest: String = names.count > 5 ? " and \(names.count - 5) more" : ""
        return names.prefix(5).joined(separator: ", ") + rest
    }

    /// With the namespace, unless that is the call's own.
    func place(_ name: ObjectName) -> String {
        let isElsewhere: Bool = !["", namespace].contains(name.namespace)
        return name.description + (isElsewhere ? " in \(name.namespace)" : "")
    }
}

extension APIError {
    static func refusal(_ message: String) -> APIError {
        APIError(code: 409, reason: "Conflict", message: message)
    }

    static func stillDeleting(_ name: ObjectName) -> APIError {
        let advice: String = name.kind == .namespace ? "\(Rewind.retainAdvice), and " : ""
        return refusal("\(name) is still being deleted; \(advice)undo it once it is gone")
    }
}

extension Past {
    func missing(_ subject: ObjectName) async throws(APIError) -> APIError {
        var error: APIError = .notFound(subject.kind, subject.name)
        if !subject.namespace.isEmpty { error.message += " in namespace \(subject.namespace)" }
        error.message += "; " + (try await retentionText())
        return error
    }

    /// For a namespace that is younger than the revision, the error says how far a rewind can go.
    func absent(_ home: ObjectName, at revision: Int64) async throws(APIError) -> APIError {
        var text = "\(home) did not exist at revision \(revision)"
        if let start = try await value(home.key, at: newest)?.createRevision {
            let time = try await self.time(at: start)?.rfc3339Micro ?? "unknown"
            text += "; the earliest time for it is \(time) (revision \(start))"
        }
        return .refusal(text)
    }

    func retentionText() async throws(APIError) -> String {
        // Cut to whole seconds, the time would itself be refused.
        let time: String = try await oldestTime()?.rfc3339Micro ?? "unknown"
        return "the oldest time available is \(time) (revision \(oldest))"
            + (isNarrowed ? "; the time before this namespace needs cluster-wide access" : "")
    }

    func point(_ revision: Int64) async throws(APIError) -> JSON {
        var time: WallTime? = try await self.time(at: revision)
        if time == nil { time = try await oldestTime() }
        var json: JSON = ["revision": .integer(revision)]
        json["time"] = time.map { .string($0.rfc3339Micro) }
        return json
    }
}
