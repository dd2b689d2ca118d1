import Basics
import Documents
import HostFiles
import Keyspace

/// `leases`: each lease with its times and keys.
struct LeasesReport {
    let source: Source
    let limit: Int

    func write(to output: Output) throws {
        let leases: [LeaseStatus] = try source.leases()
        output.text(Self.row(["ID", "DECIMAL", "TTL", "CHECKPOINT", "KEYS"]))
        for lease in leases.prefix(limit) {
            let id: String = hexadecimal(UInt64(bitPattern: lease.id))
            output.line(
                Self.row([
                    id, "\(lease.id)", "\(lease.grantedTTLSeconds)s",
                    "\(lease.remainingTTLSeconds)s", "\(lease.keys.count)",
                ]),
                [
                    "id": .string(id), "lease": .integer(lease.id),
                    "grantedSeconds": .integer(lease.grantedTTLSeconds),
                    "checkpointSeconds": .integer(lease.remainingTTLSeconds),
                    "keys": .array(lease.keys.map { .string($0.readable) }),
                ])
            output.details(lease.keys.map(\.readable))
        }
    }

    private static func row(_ cells: [String]) -> String {
        cells[0].column(16) + zip(cells[1...], [22, 12, 12, 8]).map { $0.number($1) }.joined()
    }
}
