/// Collects failures, so that all of them can be named at once.
struct Problems {
    private(set) var texts: [String] = []

    mutating func add(_ text: String) {
        if !texts.contains(text) { texts.append(text) }
    }

    /// The value, or nil if computing it has failed.
    @discardableResult
    mutating func take<Value>(_ value: @autoclosure () throws -> Value?) -> Value? {
        do { return try value() } catch {
            add("\(error)")
            return nil
        }
    }

    /// Throws them, one to a line, if there are any.
    func check() throws(EtcdFlags.Failure) {
        if !texts.isEmpty { throw EtcdFlags.Failure(description: texts.joined(separator: "\n")) }
    }
}
