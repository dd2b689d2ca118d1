/// A part of an object with a path of its own.
public enum Subresource: String, Sendable, Hashable {
    /// The object itself.
    case none = ""
    case status
    case scale
    case binding
    case log
    case finalize
    case eviction
    case ephemeralContainers = "ephemeralcontainers"
    case resize
    case token
    case approval
    case exec
    case attach
    case portForward = "portforward"
    case proxy

    /// The default would compare the raw strings.
    public static func == (left: Subresource, right: Subresource) -> Bool {
        unsafe unsafeBitCast(left, to: UInt8.self) == unsafeBitCast(right, to: UInt8.self)
    }

    public static func != (left: Subresource, right: Subresource) -> Bool { !(left == right) }

    /// Whether it connects the client to a pod or node instead of serving an object.
    public var isConnection: Bool { [.exec, .attach, .portForward, .proxy].contains(self) }

    /// Whether an update through it changes the status and leaves the spec alone.
    public var writesStatus: Bool { self == .status || self == .approval }
}
