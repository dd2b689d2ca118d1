import Basics
import Host
import PodRuntime
import Testing

@Suite final class HeldAddressesTests {
    private let directory = "/tmp/martlet-held-\(UInt64.random(in: .min ... .max))"
    private var folder: String { directory + "/bridge" }

    deinit { Files.remove(directory) }

    @Test(arguments: 0..<8, 0..<8) func theRecordsOfSandboxesAreLeftAlone(taken: Int, asked: Int)
        throws
    {
        func addresses(_ mask: Int) -> Set<String> {
            let all = ["10.42.0.2", "10.42.0.254", "fd00:42::a"]
            return Set(all.indices.filter { mask >> $0 & 1 == 1 }.map { all[$0] })
        }
        for name in addresses(taken) {
            try Files.makeDirectories(folder)
            try Files.write(Bytes("sandbox".utf8), to: "\(folder)/\(name)")
        }
        let wanted = addresses(asked).compactMap { IPAddress($0) }
        try HeldAddresses(folder: AddressFolder(folder)).hold(wanted + wanted, now: .now())
        #expect(Set(try Files.entriesIfPresent(folder)) == addresses(taken | asked))
        try HeldAddresses(folder: AddressFolder(folder)).release()
        #expect(Set(try Files.entriesIfPresent(folder)) == addresses(taken))
    }

    @Test func aHoldIsDueOnceAfterAMinute() throws {
        let (held, start) = (HeldAddresses(folder: AddressFolder(folder)), MonotonicTime.now())
        let end = start.advanced(milliseconds: 60_000)
        try held.hold([], now: start)
        #expect(!held.isDue(at: start.advanced(milliseconds: 59_999)))
        #expect(held.isDue(at: end))
        try held.release()
        #expect(!held.isDue(at: end))
    }
}
