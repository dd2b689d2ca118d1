import Glibc
package import Host

extension Files {
    /// What a file takes on its disk; 0 if that is not known.
    package static func usedBytes(_ path: String) -> UInt64 {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? UInt64(clamping: status.st_blocks) * 512 : 0
    }
}
