import Basics
import Documents
import EtcdMessages
import Testing

struct GeneratedMessagesTests {
    @Test func `A header is written even if empty, and another message only if set`() {
        #expect(StatusResponse().protobufBytes.hex == "0a00")
        #expect(StatusResponse(downgrade: DowngradeInfo()).protobufBytes.hex == "0a006a00")
        let added = MemberAddResponse(member: MemberMessage(id: 1), members: [MemberMessage()])
        #expect(added.protobufBytes.hex == "0a00" + "12020801" + "1a00")
    }

    @Test func `The values of a database file have the fields of etcd`() {
        let user = StoredUser(
            name: [0x61], roles: [[], [0x62]], options: UserAddOptions(hasNoPassword: true))
        #expect(user.protobufBytes.hex == "0a0161" + "1a00" + "1a0162" + "22020801")
        let lease = StoredLease(id: 7, ttlSeconds: 9, remainingSeconds: 3)
        #expect(lease.protobufBytes.hex == "0807" + "1009" + "1803")
    }

    @Test func `An unknown alarm is none, but an unknown action is refused`() throws {
        #expect(try AlarmRequest(protobuf: [0x18, 0x09]).kind == AlarmKind.none)
        #expect(throws: DecodingFailure.self) { try AlarmRequest(protobuf: [0x08, 0x09]) }
    }
}
