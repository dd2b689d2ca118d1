import Basics
import Joining
import Testing

struct AddressSuccessionTests {
    private let first = IPAddress(v4: 0xc000_02c8)
    private let second = IPAddress(v4: 0xc000_0202)

    @Test(arguments: [24, 32, nil] as [Int64?], [true, false])
    func `Only a host that had a single address takes one`(own: Int64?, isDynamic: Bool) {
        let rule = AddressSuccession(prefixLength: own, others: [])
        let found = rule.successor(among: [.init(first, prefixLength: 32, isDynamic: isDynamic)])
        #expect((found == first) == (own == 32 || own == nil && isDynamic))
    }

    @Test func `An address that has stood beside the host's own is never its successor`() {
        var rule = AddressSuccession(prefixLength: 24, others: [])
        let both = [first, second].map {
            AddressSuccession.Candidate($0, prefixLength: 24, isDynamic: false)
        }
        let start = MonotonicTime(nanoseconds: 0)
        rule.observe(others: [first], now: start)
        #expect(rule.successor(among: both) == first)
        rule.observe(others: [first], now: start.advanced(milliseconds: 3_000))
        rule.observe(others: [second], now: start.advanced(milliseconds: 9_000))
        #expect(rule.successor(among: both) == second)
        #expect(rule.successor(among: [both[0]]) == nil)
    }

    @Test(arguments: [true, false], [true, false])
    func `A host returns to a lease, and to a static address only as its last resort`(
        formerIsLease: Bool, currentIsLease: Bool
    ) {
        var rule = AddressSuccession(prefixLength: 24, others: [first])
        let former = AddressSuccession.Candidate(first, prefixLength: 24, isDynamic: formerIsLease)
        let other = AddressSuccession.Candidate(second, prefixLength: 24, isDynamic: currentIsLease)
        let returns: Bool = rule.returns(to: former, from: other)
        #expect(returns == formerIsLease)
        #expect(rule.successor(among: [former, other]) == second)
        #expect((rule.successor(among: [former]) == first) == (!formerIsLease && !currentIsLease))
    }

    @Test func `A lease comes before a static address`() {
        let found = AddressSuccession(prefixLength: 24, others: []).successor(among: [
            .init(first, prefixLength: 24, isDynamic: false),
            .init(second, prefixLength: 24, isDynamic: true),
        ])
        #expect(found == second)
    }
}
