import Basics
import Host
import PodRuntime
import Testing

@Suite final class NetworkPluginTests {
    private let directory: String = "/tmp/martlet-plugin-\(UInt64.random(in: .min ... .max))"
    private var folder: String { directory + "/bridge" }

    deinit { Files.remove(directory) }

    /// Each step has a new `AddressFolder`, as after a crash of the agent.
    @Test(arguments: 0..<8, ["10.42.0.8/29", "10.42.0.0/30", "fd00:42::/125"])
    func `Addresses go round, and none has two owners`(seed: UInt64, text: String) throws {
        let range: IPNetwork = try #require(IPNetwork(text))
        let usable: [IPAddress] = (2..<range.hostMask).compactMap { range.address(at: $0) }
        var random = SeededRandom(seed: seed)
        var owners: [IPAddress: String] = [:]
        var next: Int = 0
        for _ in 0..<60 {
            let owner = String(repeating: "a", count: Int.random(in: 1...6, using: &random))
            let addresses = AddressFolder(folder)
            guard Int.random(in: 0..<3, using: &random) > 0 else {
                try addresses.release(owner)
                owners = owners.filter { $0.value != owner }
                continue
            }
            let free: Int? = usable.indices.map { (next + $0) % usable.count }
                .first { owners[usable[$0]] == nil }
            do {
                let given: IPAddress = try addresses.allocate(in: range, number: 0, for: owner)
                let index: Int = try #require(free)
                #expect(given == usable[index])
                (owners[given], next) = (owner, index + 1)
            } catch let error as HostError {
                #expect(free == nil && "\(error)".contains("no IP addresses available"))
            }
        }
    }

    @Test func `The records of host-local are respected and freed`() throws {
        let range: IPNetwork = try #require(IPNetwork("10.42.0.0/24"))
        try Files.makeDirectories(folder)
        let files: [String: String] = [
            "10.42.0.8": "old\r\neth0", "10.42.0.9": "older", "last_reserved_ip.0": "10.42.0.7",
            "lock": "",
        ]
        for (name, text) in files { try Files.write(Bytes(text.utf8), to: "\(folder)/\(name)") }
        let addresses = AddressFolder(folder)
        #expect(
            try addresses.allocate(in: range, number: 0, for: "new").description == "10.42.0.10")
        try addresses.release("old")
        #expect(
            Set(try Files.entries(folder))
                == ["10.42.0.9", "10.42.0.10", "last_reserved_ip.0", "lock"])
    }

    @Test func `What a crash has left changes no record`() throws {
        let range: IPNetwork = try #require(IPNetwork("fd00:42::/64"))
        let addresses = AddressFolder(folder)
        let first: IPAddress = try addresses.allocate(in: range, number: 1, for: "first")
        try Files.symbolicLink(folder + ".owner", to: "\(folder)/\(first)")
        try Files.write([], to: folder + "/last_reserved_ip.1")
        #expect(
            try addresses.allocate(in: range, number: 1, for: "next").description == "fd00:42::3")
        #expect(try Files.readTextIfPresent("\(folder)/\(first)") == "first")
    }

    @Test(arguments: [
        ("", "malformed"), ("martlet\nADD\n0123456789ab\n/a\n/b", "malformed"),
        ("martlet\nCHECK\n0123456789ab\n/a", "CNI_COMMAND"),
        ("martlet\nDEL\n\n", "CNI_CONTAINERID"),
        ("martlet\nDEL\nheld by martlet\n", "CNI_CONTAINERID"),
    ])
    func `A bad call is refused with its cause`(text: String, cause: String) {
        let error = #expect(throws: HostError.self) { try NetworkPlugin.Call(Bytes(text.utf8)) }
        #expect(error?.message.contains(cause) == true)
    }

    @Test func `A removal needs no namespace`() throws {
        #expect(try NetworkPlugin.Call(Bytes("martlet\nDEL\n0123456789ab\n".utf8)).isRemoval)
    }
}
