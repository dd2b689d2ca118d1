import Basics
import Documents

/// A problem with the scheduler's configuration or with an extender.
public struct SchedulerError: Error, CustomStringConvertible {
    public let description: String
}

/// A value in the configuration file, with its path for error messages.
struct Setting {
    let json: JSON
    var path: String = ""

    var exists: Bool { !json.isNull }

    subscript(key: String) -> Setting {
        Setting(json: json[key] ?? .null, path: path.isEmpty ? key : "\(path).\(key)")
    }

    func error(_ problem: String) -> SchedulerError {
        SchedulerError(description: path.isEmpty ? problem : "\(path): \(problem)")
    }

    /// Requires a mapping without other keys, or nothing.
    func allow(_ keys: [String]) throws {
        guard !exists || json.objectValue != nil else { throw error("must be a mapping") }
        for key in json.objectValue?.keys ?? [] where !keys.contains(key) {
            throw self[key].error("unknown field; choose from \(keys.joined(separator: ", "))")
        }
    }

    /// With `keys`, every item must be a mapping with only those.
    func items(_ keys: [String]? = nil) throws -> [Setting] {
        guard !exists || json.arrayValue != nil else { throw error("must be a list") }
        return try json.elements.enumerated().map { index, element in
            let item = Setting(json: element, path: "\(path)[\(index)]")
            if let keys { try item.allow(keys) }
            return item
        }
    }

    func text(or fallback: String? = nil) throws -> String {
        if let fallback, !exists || json == "" { return fallback }
        guard let text: String = json.stringValue, !text.isEmpty else {
            throw error(exists ? "must be a string that is not empty" : "is required")
        }
        return text
    }

    func texts() throws -> [String] { try items().map { try $0.text() } }

    @discardableResult
    func choice(_ choices: [String], or fallback: String? = nil) throws -> String {
        let text: String = try text(or: fallback)
        if choices.contains(text) { return text }
        throw error("\(json) is not supported; choose from \(choices.joined(separator: ", "))")
    }

    @discardableResult
    func number(_ range: ClosedRange<Int>, or fallback: Int? = nil) throws -> Int {
        if let fallback, !exists { return fallback }
        if let number: Int64 = json.intValue, range.contains(Int(number)) { return Int(number) }
        throw error("must be a whole number from \(range.lowerBound) to \(range.upperBound)")
    }

    func flag() throws -> Bool {
        guard !exists || json.boolValue != nil else { throw error("must be true or false") }
        return json.boolValue ?? false
    }

    /// A duration such as `1m30s`, or a number of nanoseconds.
    func milliseconds(or fallback: UInt64) throws -> UInt64 {
        let written: String = try json.intValue.map { "\($0)ns" } ?? text(or: "0s")
        let duration: Duration? = written.isEmpty ? .zero : Duration(parsing: written)
        if duration == .zero { return fallback }
        guard let duration, duration >= .milliseconds(1), duration <= .seconds(3600) else {
            throw error("must be a duration from 1ms to 1h")
        }
        return UInt64(duration.wholeMilliseconds)
    }
}
