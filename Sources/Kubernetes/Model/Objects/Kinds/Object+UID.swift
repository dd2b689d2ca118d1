extension Object {
    /// Whether a reference's UID is this object's. A missing UID matches nothing, not even an
    /// object that an etcd client has written without one.
    package func hasUID(_ wanted: String) -> Bool { !wanted.isEmpty && uid == wanted }
}
