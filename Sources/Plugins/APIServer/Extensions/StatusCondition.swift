import Basics
import Documents
import Views

/// A condition that the API server itself reports.
struct StatusCondition: Sendable {
    let type: String
    let isTrue: Bool
    var reason: String
    var message: String

    init(_ type: String, _ isTrue: Bool, _ reason: String, _ message: String) {
        self.type = type
        self.isTrue = isTrue
        self.reason = reason
        self.message = message
    }

    /// The object with this condition. The others stay.
    func set(in object: JSON) -> JSON {
        var all: [JSON] = object.path("status", "conditions")?.elements ?? []
        let index: Int = all.firstIndex { MetaV1.Condition($0).type == type } ?? all.count
        if index == all.count { all.append(["type": .string(type)]) }
        var condition = MetaV1.Condition(all[index])
        let status: String = isTrue ? "True" : "False"
        if condition.status != status { condition.lastTransitionTime = WallTime.now() }
        condition.status = status
        condition.reason = reason
        condition.message = message
        all[index] = condition.json
        var result: JSON = object
        result.set(.array(all), at: "status", "conditions")
        return result
    }
}
