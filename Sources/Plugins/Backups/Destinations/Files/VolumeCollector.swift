package import Backup
import Basics
package import Catalogue
import Glibc
import Host
import HostFiles
package import VolumeCopies

/// Turns what nodes send into the members of a backup, and notes what became of each volume. A
/// failure costs only the volumes that it interrupts.
package final class VolumeCollector {
    /// A place that may have volumes of a node.
    package struct Supplier {
        let node: String
        /// Whether a later supplier makes up for all that this one fails to deliver.
        let isPartial: Bool
        /// Is told the volumes that the backup already holds or excludes, which are skipped anyway.
        let open: (_ held: Set<String>) throws -> VolumeEvent.Source

        package init(
            node: String, isPartial: Bool = false,
            open: @escaping (Set<String>) throws -> VolumeEvent.Source
        ) {
            (self.node, self.isPartial, self.open) = (node, isPartial, open)
        }
    }

    private var outcomes: [VolumePlace: VolumeOutcome] = [:]
    /// By node: the first cause why it may have further volumes.
    private var failures: [String: String] = [:]
    private var suppliers: ArraySlice<Supplier>
    private var current: (node: String, events: VolumeEvent.Source)?
    private var isPartial: Bool = false
    /// The volumes whose pod's other volumes came from an earlier supplier, which then broke off.
    private var separated: Set<VolumePlace> = []
    /// By `instantID`. Nodes have their own clocks, but a list should show one time.
    private var instants: [String: Int64] = [:]
    private let mode: VolumeMode
    private let cluster: String?
    private let excluded: Set<VolumePlace>
    /// Nil once the list is written.
    private var inventory: ClaimInventory?

    package init(
        _ suppliers: [Supplier], for inventory: ClaimInventory, _ mode: VolumeMode,
        cluster: String? = nil
    ) {
        (self.cluster, excluded) = (cluster, inventory.excluded)
        (self.suppliers, self.inventory, self.mode) = (suppliers[...], inventory, mode)
    }

    /// The volumes, and last the list. Call it again after the source has ended or has withdrawn
    /// its member.
    package func nextMember() throws -> (BackupFile.Member, BackupFile.Source)? {
        if let volume = nextVolume() { return volume }
        guard let inventory: ClaimInventory = inventory.take() else { return nil }
        var list: Bytes? = try JoinCoding.encode(contents(inventory))
        return (.claims, { list.take() })
    }

    /// The list, once all volumes have been read.
    func contents(_ inventory: ClaimInventory) -> BackupContents {
        var contents = BackupContents(inventory, mode: mode, outcomes: outcomes, failures: failures)
        contents.cluster = cluster
        return mode == .omitted ? contents : contents.linking(inventory.groups)
    }

    /// As `nextMember`, without the list.
    func nextVolume() -> (BackupFile.Member, BackupFile.Source)? {
        while let (node, events) = current ?? openNext() {
            do {
                switch try events() {
                case nil: current = nil
                case .data?, .end?: continue
                case .begin(let name)?:
                    let member: BackupFile.Member = .volume(node: node, name: name)
                    let place = VolumePlace(node: node, name: name)
                    if held(of: node).contains(name) { continue }
                    if BackupFile.Member(name: member.name) == member {
                        return (member, pieces(of: place, events))
                    }
                    outcomes[place] = .missing("a backup cannot hold a volume of this name")
                }
            } catch {
                fail(node, error)
            }
        }
        return nil
    }

    private func held(of node: String) -> Set<String> {
        Set(outcomes.filter { $0.key.node == node && $0.value.state != .missing }.map(\.key.name))
            .union(excluded.filter { $0.node == node }.map(\.name))
    }

    private func openNext() -> (node: String, events: VolumeEvent.Source)? {
        while current == nil, let supplier: Supplier = suppliers.popFirst() {
            isPartial = supplier.isPartial
            do { current = (supplier.node, try supplier.open(held(of: supplier.node))) } catch {
                fail(supplier.node, error)
            }
        }
        return current
    }

    private func fail(_ node: String, _ error: any Error) {
        current = nil
        if !isPartial { failures[node] = failures[node] ?? "\(error)" }
        for (place, outcome) in outcomes where place.node == node && outcome.state != .missing {
            for name in outcome.companions ?? [] {
                separated.insert(VolumePlace(node: node, name: name))
            }
        }
    }

    @inline(never)
    private func pieces(
        of place: VolumePlace, _ events: @escaping VolumeEvent.Source
    ) -> BackupFile.Source {
        var (bytes, dataBytes): (UInt64, UInt64) = (0, 0)
        return { [self] in
            do {
                switch try events() {
                case .data(let piece)?:
                    bytes += UInt64(piece.count)
                    dataBytes += Self.dataBytes(in: piece)
                    return piece
                case .end(let outcome)?: outcomes[place] = judged(outcome, at: place)
                case .begin?, nil: throw HostError("its agent's answer is invalid")
                }
            } catch {
                fail(place.node, error)
                outcomes[place] = .missing("\(error)")
            }
            guard outcomes[place]?.state != .missing else { throw BackupFile.Withdrawal() }
            outcomes[place]?.bytes = bytes
            outcomes[place]?.dataBytes = dataBytes
            return nil
        }
    }

    private func judged(_ reported: VolumeOutcome, at place: VolumePlace) -> VolumeOutcome {
        var outcome: VolumeOutcome = reported
        if outcome.state == .saved, separated.contains(place) {
            (outcome.state, outcome.pauseMilliseconds) = (.changed, nil)
            return outcome.adding([VolumeOutcome.copiedApart])
        }
        if let id: String = outcome.instantID {
            instants[id] = instants[id] ?? outcome.instant
            outcome.instant = instants[id]
        }
        return outcome
    }

    /// The length of the piece without its blocks of zeros.
    private static func dataBytes(in piece: Bytes) -> UInt64 {
        let zeros = Bytes(repeating: 0, count: 4_096)
        return stride(from: 0, to: piece.count, by: zeros.count).reduce(0) { sum, start in
            let block = Bytes(piece[start..<min(piece.count, start + zeros.count)])
            return unsafe memcmp(block, zeros, block.count) == 0 ? sum : sum + UInt64(block.count)
        }
    }
}
