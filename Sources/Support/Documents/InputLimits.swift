/// Bounds on the work that one request body can cause; see docs/reference/limits.md.
public enum InputLimits {
    /// Nesting of an object. It leaves room below the JSON parser's limit for lists and events.
    public static let depthMax: Int = 256
    /// Structured values (containers, ports, conditions and so on) in one object.
    public static let messagesMax: Int = 100_000
    /// What the aliases of a YAML document or the copies of a JSON patch may add.
    public static let copiedBytesMax: Int = 3 * 1024 * 1024
    public static let aliasedNodesMax: Int = 400_000
    /// Values of the object that one patch may visit, counting repeated visits.
    public static let patchStepsMax: Int = 2_000_000

    /// The beginning of a field path, for messages that may repeat it many times.
    public static func shortened(_ path: String) -> String {
        path.utf8.count <= 1024 ? path : String(decoding: path.utf8.prefix(1024), as: UTF8.self)
    }
}
