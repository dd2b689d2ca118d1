import Basics
import Testing

@Suite struct IPAddressTests {
    @Test(arguments: ["", "1.2.3", "1.2.3.256", "01.2.3.4", "1.2.3.4\0;", "1.2.3.4 ", "::1%lo"])
    func `Malformed addresses are rejected`(text: String) {
        #expect(IPAddress(text) == nil)
    }

    @Test func `Networks print canonically and bound their addresses`() throws {
        let network = try #require(IPNetwork("10.1.2.3/24"))
        #expect(network.description == "10.1.2.0/24")
        #expect(network.address(at: 255) == IPAddress("10.1.2.255"))
        #expect(network.address(at: 256) == nil)
        #expect(IPNetwork("0.0.0.0/0")?.overlaps(network) == true)
        #expect(IPNetwork("::/0")?.overlaps(network) == false)
        #expect(IPNetwork("FD00:0:0::1/64")?.description == "fd00::/64")
        #expect(IPNetwork("10.0.0.0/33") == nil)
    }
}
