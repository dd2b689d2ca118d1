import Basics
import NodeAgent
import Testing

struct ListeningSocketTests {
    private let table: Bytes = Bytes(
        """
          sl  local_address rem_address   st tx_queue
           0: 0100007F:1F90 00000000:0000 0A 00000000:00000000
           1: 00000000000000000000000001000000:0050 00000000000000000000000000000000:0000 0A 0:0
           2: 0000000000000000FFFF00000100007F:0051 00000000000000000000000000000000:0000 0A 0:0
           3: 0500F40A:0050 0100F40A:C001 01 00000000:00000000
           4: 00000000:0035 00000000:0000 07 00000000:00000000
        """.utf8)

    @Test func onlyListenersAreRead() {
        func read(isUDP: Bool) -> [String] {
            ListeningSocket.parse(table, isUDP: isUDP).map { "\($0.address) \($0.port)" }
        }
        #expect(read(isUDP: false) == ["127.0.0.1 8080", "::1 80", "127.0.0.1 81"])
        #expect(read(isUDP: true) == ["0.0.0.0 53"])
    }

    @Test func aTableThatIsCutShortGivesNoWrongSocket() {
        let all = ListeningSocket.parse(table, isUDP: false)
        for length in table.indices {
            #expect(all.starts(with: ListeningSocket.parse(Bytes(table[..<length]), isUDP: false)))
        }
    }

    @Test func nothingIsKnownOfAProcessThatHasEnded() {
        #expect(ListeningSocket.all(process: .max) == nil)
    }
}
