import Basics
import Documents

/// Why something is not accepted or resolved, with the specification's name for the reason.
package struct Fault: Error, Sendable, Equatable {
    let reason: String
    package let message: String

    package init(_ reason: String, _ message: String) {
        self.reason = reason
        self.message = String(message.prefix(1_024))
    }

    static func unsupported(_ message: String) -> Fault { Fault("UnsupportedValue", message) }
}

/// A status condition without its time and generation.
struct Condition {
    let type: String
    let isTrue: Bool
    let reason: String
    let message: String

    /// True, with the type as its reason, unless there is a fault.
    init(_ type: String, unless fault: Fault?, note: String = "") {
        self.init(type, fault == nil, fault ?? Fault(type, note))
    }

    init(_ type: String, _ isTrue: Bool, _ cause: Fault) {
        self.type = type
        self.isTrue = isTrue
        reason = cause.reason
        message = cause.message
    }

    /// A condition keeps its time while its status stays. Those of other parties, whose types have
    /// a domain, are kept.
    static func list(_ wanted: [Condition], after old: JSON?, generation: Int64, now: WallTime)
        -> JSON
    {
        let earlier: [JSON] = old?.elements ?? []
        let own: [JSON] = wanted.map { one in
            var json: JSON = ["type": .string(one.type), "status": one.isTrue ? "True" : "False"]
            let same: JSON? = earlier.first {
                $0["type"] == json["type"] && $0["status"] == json["status"]
            }
            json["observedGeneration"] = .integer(generation)
            json["lastTransitionTime"] = same?["lastTransitionTime"] ?? .string(now.rfc3339)
            json["reason"] = .string(one.reason)
            json["message"] = .string(one.message)
            return json
        }
        return .array(own + earlier.filter { $0.text("type").contains("/") })
    }
}

/// The definitions that check and default these objects are the user's, so nothing is assumed.
extension JSON {
    func text(_ key: String, or standard: String = "") -> String {
        self[key]?.stringValue ?? standard
    }

    func items(_ key: String) -> [JSON] { self[key]?.elements ?? [] }

    func texts(_ key: String) -> [String] { items(key).compactMap(\.stringValue) }

    func number(_ key: String) -> Int? { self[key]?.intValue.map { Int(clamping: $0) } }
}
