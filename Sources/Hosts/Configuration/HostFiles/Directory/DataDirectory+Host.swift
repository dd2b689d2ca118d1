// A host adds its settings and its nodes to the files of a store member.
@_exported public import MemberFiles

extension DataDirectory {
    /// Names the network process, its folder and its certificate.
    package static let networkName: String = "network"
    /// Names the one process that stands for all nodes of the simulated runtime.
    package static let simulatedNodesName: String = "simulated-nodes"

    /// The name of a joined host is the user's choice, and could be that of another folder.
    package func nodePath(_ name: String) -> String { path + "/" + (isJoinedHost ? "node" : name) }
}
