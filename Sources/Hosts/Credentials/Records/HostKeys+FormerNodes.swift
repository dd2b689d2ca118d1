package import Basics

extension HostKeys {
    /// The key that holds the labels and taints of a node of a cluster that has moved in, until a
    /// host joins under its name.
    package static func formerNodeKey(_ name: String) -> Bytes {
        Bytes("/martlet/former-nodes/".utf8) + name.utf8
    }
}
