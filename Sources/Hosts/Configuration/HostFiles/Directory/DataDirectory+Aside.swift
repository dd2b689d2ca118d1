import Host

extension DataDirectory {
    /// Makes a new folder for data that is replaced: `NAME`, or else `NAME-2` and so on.
    package func makeAsideFolder(_ name: String) throws -> String {
        var folder: String = "\(path)/\(name)"
        var number: Int = 1
        while try Files.isPresent(folder) {
            number += 1
            folder = "\(path)/\(name)-\(number)"
        }
        try Files.ensureDirectory(folder, mode: 0o700)
        return folder
    }
}
