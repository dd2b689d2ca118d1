import Basics
import Glibc
import HostState
package import Kinds

/// Names a table of nftables or iptables.
package struct TableName: Sendable, Hashable, CustomStringConvertible {
    enum Family: UInt8 {
        case ip = 2
        case bridge = 7
        case ip6 = 10
    }

    let family: Family
    let name: String

    init(family: Family, _ name: String) {
        self.family = family
        self.name = name
    }

    package init(_ family: IPFamily, _ name: String) {
        self.init(family: family == .ipv4 ? .ip : .ip6, name)
    }

    /// As `nft` takes it.
    package var description: String { "\(family) \(name)" }

    /// The lines for `nft` that delete the table, and succeed also when it does not exist.
    package var removal: [String] { ["add table \(self)", "delete table \(self)"] }

    /// The start of every netlink message about the table or something in it.
    var header: Bytes { [family.rawValue, 0, 0, 0] + Attributes.encode(1, text: name) }

    /// Whether nftables has the table. A kernel without nftables has none.
    package func exists() throws(KernelError) -> Bool { try siblings().contains(self) }

    /// All nftables tables of its family.
    func siblings() throws(KernelError) -> [TableName] {
        var found: [TableName] = []
        do {
            try NetlinkSocket(.netfilter).ask(NftMessage.table.get, header) { _, body in
                guard let name = Attributes(body.dropFirst(4)).text(1) else { return }
                found.append(TableName(family: family, name))
            }
        } catch let error as NetlinkSocket.Failure
            where [EPROTONOSUPPORT, EINVAL].contains(error.code)
        {
            return []
        } catch {
            throw KernelError("cannot list the nftables tables: \(error)")
        }
        return found
    }

    /// Succeeds also if there is no table. It needs no `nft`.
    package func remove() throws(KernelError) {
        guard try exists() else { return }
        var batch = NftBatch()
        batch.delete(self)
        do { try batch.commit(on: try NetlinkSocket(.netfilter)) } catch {
            throw KernelError("cannot delete the table \(self): \(error)")
        }
    }
}
