import Basics
import Keyspace
import Testing

@Suite struct KeyspaceMetricsTests {
    /// Every command of a client has a stamp, whether there are users or not.
    @Test(arguments: [true, false])
    func `Transactions and leases are counted, stamped or not`(isStamped: Bool) throws {
        let fixture = try Fixture()
        let commands: [Command] = [
            .transaction(TransactionRequest(success: [.put("a", "1"), .put("b", "1")])),
            // What one Put makes is no transaction to etcd.
            .transaction(TransactionRequest(success: [.put("a", "2")])),
            .leaseGrant(id: 7, ttlSeconds: 60), .leaseGrant(id: 8, ttlSeconds: 60),
            .leaseRevoke(id: 7),
        ]
        let stamp = AuthStamp(fixture.keyspace.auth.anonymous)
        for command in commands {
            try fixture.apply(isStamped ? .stamped(stamp, command) : command)
        }
        let lines = MetricsText(of: [fixture.options.metrics]).text.split(separator: "\n")
        for line in [
            "etcd_mvcc_txn_total 1", "etcd_mvcc_put_total 3",
            "etcd_debugging_lease_granted_total 2",
            "etcd_debugging_lease_revoked_total 1",
        ] {
            #expect(lines.contains { $0 == line }, "\(line)")
        }
    }
}
