public import Basics

/// A request with its whole body, as the asynchronous adapter hands it up.
public struct HTTPRequest: Sendable {
    public var head: HTTPRequestHead
    public var body: Bytes
    /// The body was over the limit: it is not here, and the answer should be 413.
    public var isTooLarge: Bool

    public init(head: HTTPRequestHead, body: Bytes = [], isTooLarge: Bool = false) {
        self.head = head
        self.body = body
        self.isTooLarge = isTooLarge
    }
}
