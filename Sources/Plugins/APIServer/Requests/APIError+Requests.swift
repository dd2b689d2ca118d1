import Documents
import Objects

extension APIError {
    /// A 422 about a part of a request that is not a stored object: its options, patch or Scale.
    static func invalid(kind: String, group: String, name: String = "", _ error: FieldError)
        -> APIError
    {
        var details: JSON = [:]
        for (key, text) in [("name", name), ("group", group), ("kind", kind)] where !text.isEmpty {
            details[key] = .string(text)
        }
        let cause: JSON = [
            "reason": .string(error.reason.rawValue), "message": .string(error.message),
            "field": .string(error.field),
        ]
        details["causes"] = [cause]
        let subject: String = group.isEmpty ? kind : "\(kind).\(group)"
        return APIError(
            code: 422, reason: "Invalid",
            message: "\(subject) \"\(name)\" is invalid: \(error.description)", details: details)
    }

    init(_ error: PatchError) {
        switch error.kind {
        case .malformed: self = .badRequest(error.message)
        case .tooLarge: self = .tooLarge(error.message)
        case .inapplicable:
            let cause: JSON = [
                "reason": "UnexpectedServerResponse", "message": .string(error.message),
            ]
            self = APIError(
                code: 422, reason: "Invalid",
                message: "the server rejected our request due to an error in our request",
                details: ["causes": [cause]])
        }
    }
}
