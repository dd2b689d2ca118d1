import Basics
import CLI
import Host
import HostFiles
import Supervisor
import Testing

@Suite struct HostErrorTests {
    private let error = HostError("it is gone", kind: .corrupt, remedy: .restoreClaim("shop/db"))

    @Test func anErrorCrossesAProcessWhole() throws {
        #expect(try JoinCoding.decode(JoinCoding.encode(error)) as HostError == error)
    }

    @Test func anUnknownKindOrRemedyLeavesTheMessage() throws {
        let sent = #"{"message": "it is gone", "kind": {"new": {}}, "remedy": {"new": {}}}"#
        #expect(try JoinCoding.decode(Bytes(sent.utf8)) as HostError == HostError("it is gone"))
    }

    @Test func contextKeepsTheRemedy() {
        let (message, remedy) = ("no start: it is gone", error.remedy)
        #expect(error.prefixed("no start") == HostError(message, kind: .corrupt, remedy: remedy))
        #expect(HostError("no start", because: error) == HostError(message, remedy: remedy))
    }

    @Test(arguments: [
        (HostError.Kind.failed, Int32(1)), (.unreadableInput, 2), (.incomplete, 3), (.usage, 64),
        (.syncFailed, 70), (.foreignDirectory, 71), (.corrupt, 72), (.childExited(status: 9), 9),
    ])
    func eachKindHasItsExitCode(kind: HostError.Kind, code: Int32) {
        #expect(HostError("", kind: kind).exitCode == code)
    }
}
