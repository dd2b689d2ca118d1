import HostFiles
import ReplicaCore

/// Something that stops a start although it lies outside a replica's own files, so that a
/// `StartTrial` cannot see it.
struct DirectoryFault {
    let path: String
    /// It ends with the remedy.
    let reason: String

    /// Compares the replicas of a data directory with its `cluster.json`.
    static func all(inDataDirectory folder: String) -> [DirectoryFault] {
        let data = DataDirectory(folder)
        guard let layout = try? data.load().layout else {
            let reason: String =
                "it is missing or unreadable; put back a copy, or save the data with `repair`"
            return [DirectoryFault(path: folder + "/cluster.json", reason: reason)]
        }
        return layout.replicas.compactMap { own in
            let path: String = data.replicaPath(own.number)
            guard let id = try? ReplicaDirectory(path).readIdentity()?.memberID, id != own.memberID,
                let other = layout.replicas.first(where: { $0.memberID == id })
            else { return nil }
            return DirectoryFault(
                path: path, reason: "it has the files of replica-\(other.number); move them there")
        }
    }
}
