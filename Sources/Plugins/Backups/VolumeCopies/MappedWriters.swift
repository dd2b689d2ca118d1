import Backup
import Basics
import Host

/// Finds the processes that can write to a volume through a shared mapping. Such a write need not
/// change a timestamp, so a copy cannot be trusted unless they are paused. All calls block.
package struct MappedWriters {
    private struct Mapping {
        let pid: Int32
        let inode: UInt64
        /// Where the file may be found. The first needs privileges.
        let paths: [String]
    }

    private let mappings: [Mapping]

    /// Reads the mappings of all processes that this one may inspect.
    package init() throws {
        // Processes end meanwhile, so the exit status of grep means nothing.
        let search: String =
            "cd /proc && printf '%s\\n' [0-9]*/maps | LC_ALL=C xargs grep -asHF -e ' rw-s '"
            + " -e ' rwxs ' -e ' -w-s '; [ $? -le 123 ]"
        mappings = try HostProgram.output("sh", ["-c", search]).split(separator: "\n").compactMap {
            // PID/maps:ADDRESSES MODE OFFSET DEVICE INODE PATH
            let fields: [Substring] = $0.split(separator: " ", maxSplits: 5)
            guard fields.count == 6, let pid = Int32($0.prefix { $0 != "/" }),
                let inode = UInt64(fields[4]), let addresses = fields[0].split(separator: ":").last
            else { return nil }
            let paths = ["map_files/\(addresses)", "root\(fields[5].drop { $0 == " " })"]
            return Mapping(pid: pid, inode: inode, paths: paths.map { "/proc/\(pid)/\($0)" })
        }
    }

    /// The ids of those that map a file of the entry `name` of the folder.
    package func processes(writing name: String, in folder: String) throws -> Set<Int32> {
        guard !mappings.isEmpty else { return [] }
        let files: Set<[UInt64]> = try TreeSurvey(folder: folder, name: name)
            .files(numbered: Set(mappings.map(\.inode)))
        let inodes = Set(files.map { $0[1] })
        // On Btrfs and overlayfs, a mapping shows another device than the file does.
        return Set(
            mappings.filter {
                inodes.contains($0.inode)
                    && $0.paths.compactMap(Files.identity).contains(where: files.contains)
            }.map(\.pid))
    }
}
