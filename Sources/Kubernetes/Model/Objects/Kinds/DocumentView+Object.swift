public import Views

extension DocumentView {
    /// A typed view of a stored object, such as `CoreV1.Pod(object)`.
    public init(_ object: Object) { self.init(object.json) }
}
