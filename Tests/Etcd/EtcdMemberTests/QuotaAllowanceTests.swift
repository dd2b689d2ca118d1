import EtcdMember
import Testing

@Suite struct QuotaAllowanceTests {
    private static let megabytes: [(quota: UInt64, before: UInt64, after: UInt64, added: UInt64)] =
        [(14, 8, 12, 7), (14, 8, 6, 0), (4, 8, 12, 4), (14, 2, 10, 20)]

    @Test func theQuotaGrowsAsTheDataDid() {
        for (quota, before, after, added) in Self.megabytes {
            let bytes = QuotaAllowance.bytes(
                quota: quota << 20, before: before << 20, after: after << 20)
            #expect(bytes == added << 20)
        }
        #expect(QuotaAllowance.bytes(quota: .max, before: 0, after: .max) == .max)
    }
}
