package import Basics
import Glibc
import Host

/// The addresses that are taken in one pod network: a file for each, which names its owner.
///
/// The CNI plugin host-local keeps the same files, so either can free what the other has given
/// out. Blocking.
package final class AddressFolder: Sendable {
    private let path: String
    /// Without it, a second release could remove a file that has just been made for a new owner.
    private let lock: Locked<Void> = Locked(())

    package init(_ path: String) { self.path = path }

    /// Takes the first free address after the one that was last taken from this range, so that a
    /// freed address rests for as long as possible. `number` counts the network's ranges from 0.
    package func allocate(in range: IPNetwork, number: Int, for owner: String) throws -> IPAddress {
        try preparing(owner) { take in
            let cursor: String = "\(path)/last_reserved_ip.\(number)"
            let last: IPAddress? = try Files.readTextIfPresent(cursor).flatMap { IPAddress($0) }
            var offset: UInt128 =
                last.map { range.contains($0) ? $0.value & range.hostMask : 0 } ?? 0
            // The first two addresses are the network's and the gateway's, and the last broadcasts.
            for _ in 2..<max(2, range.hostMask) {
                offset = offset >= range.hostMask - 1 ? 2 : max(2, offset + 1)
                guard let address: IPAddress = range.address(at: offset), try take(address) else {
                    continue
                }
                try Files.write(Bytes(address.description.utf8), to: cursor, mode: 0o644)
                return address
            }
            throw HostError("no IP addresses available in \(range)")
        }
    }

    /// Takes those of the addresses that are free.
    func reserve(_ addresses: [IPAddress], for owner: String) throws {
        try preparing(owner) { take in
            for address in addresses { _ = try take(address) }
        }
    }

    /// Frees all addresses of this owner.
    package func release(_ owner: String) throws {
        try lock.withLock { _ in
            for record in try records() where record.owner == owner { Files.remove(record.path) }
        }
    }

    func owners() throws -> Set<String> { Set(try records().map(\.owner)) }

    private func records() throws -> [(path: String, owner: String)] {
        try Files.entriesIfPresent(path).compactMap { name in
            guard IPAddress(name) != nil, let text = try Files.readTextIfPresent("\(path)/\(name)")
            else { return nil }
            // host-local adds the name of the interface, after CR and LF.
            let owner = String(decoding: text.utf8.prefix { $0 != 0x0d }, as: UTF8.self)
            return ("\(path)/\(name)", owner)
        }
    }

    /// Gives `body` a function that takes an address, and returns whether it was free.
    private func preparing<Value: Sendable>(
        _ owner: String, _ body: ((IPAddress) throws -> Bool) throws -> Value
    ) throws -> Value {
        try lock.withLock { _ in
            try Files.makeDirectories(path, mode: 0o755)
            // A hard link appears with its content even if the agent is killed, and never replaces
            // a file. An original that a crash has left may be such a file, so it is replaced.
            let original: String = path + ".owner"
            try Files.replace(original, with: Bytes(owner.utf8))
            defer { Files.remove(original) }
            return try body { address in
                let record: String = "\(path)/\(address)"
                if unsafe link(original, record) == 0 { return true }
                if errno == EEXIST { return false }
                throw FileError(operation: "link", path: record, code: errno)
            }
        }
    }
}
