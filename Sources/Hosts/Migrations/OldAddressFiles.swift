package import Host

/// Up to release 0.7, the pods' addresses and their clearances lay in each node's directory.
package enum OldAddressFiles {
    /// Moves them to the node's `RunFolder`, so that the network process knows the running pods
    /// from its start. No agent may be running. A move that is interrupted can be repeated.
    package static func move(fromNode directory: String) throws(FileError) {
        let folder: String = RunFolder.path(ofNode: directory)
        guard folder != directory else { return }
        for name in ["/addresses.json", "/clearances.json"] where Files.exists(directory + name) {
            try Files.makeDirectories(folder)
            try Files.replace(folder + name, with: try Files.read(directory + name))
            Files.remove(directory + name)
        }
    }
}
