import Glibc
import Host

/// How much memory this process may have: the machine's, or less if a control group says so.
enum MemoryLimit {
    /// What requests and answers may take of it together; the rest is for the log's and the
    /// keyspace's own, and for everybody else.
    static var budgetBytes: Int { Int(min(bytes / 4, 2 << 30)) }

    /// What the API's request bodies may take, and likewise the store's unfinished messages.
    static var uploadBytes: Int { budgetBytes / 2 }

    /// What a port's connections may take that have no credentials, or whose upload was refused.
    static var connectionBytes: Int { Int(min(bytes / 16, 256 << 20)) }

    /// What the API's authenticated connections may take. A small server has less to spare.
    static var userConnectionBytes: Int { max(Int(bytes / 8), Int(bytes / 4) - (64 << 20)) }

    /// What entries may take that followers behind need.
    static var entryBytes: Int { Int(min(bytes / 8, 256 << 20)) }

    /// What the network process may take for connections and for what it compiles from objects.
    static func networkBytes() throws(HostError) -> Int {
        let name: String = "MARTLET_NETWORK_MEMORY_MIB"
        guard let value = unsafe getenv(name) else { return Int(max(bytes / 4, 256 << 20)) }
        let text = unsafe String(cString: value)
        guard let size = Int(text), (16...1_048_576).contains(size) else {
            throw HostError("\(name) must be a number from 16 to 1048576, not \"\(text)\"")
        }
        return size << 20
    }

    static var bytes: UInt64 {
        let pages = UInt64(max(1, sysconf(Int32(_SC_PHYS_PAGES))))
        let machine = pages * UInt64(max(1, sysconf(Int32(_SC_PAGESIZE))))
        return ProcessLimits().memoryBytes(of: machine)
    }
}
