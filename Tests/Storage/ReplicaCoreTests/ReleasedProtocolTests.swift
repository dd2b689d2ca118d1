import Basics
import ReplicaCore
import Testing

/// Servers upgrade one at a time, so both directions must work with the previous release.
struct ReleasedProtocolTests {
    @Test func theHelloOfVersion4IsReadAndWritten() throws {
        var bytes = Bytes("martlet-peer".utf8) + [4, 0]
        for number: UInt8 in [7, 1, 2, 0] { bytes += [number, 0, 0, 0, 0, 0, 0, 0] }
        bytes += [1, 0x61, 1, 0x62, 1, 0x68, 0xcc, 0x12, 0]
        let hello = PeerHello(
            clusterID: 7, from: ReplicaMember(id: 1, name: "a", peerHost: "h", peerPort: 2380),
            to: 2, toName: "b", token: 0, purpose: .messages)
        #expect(try PeerHello(decoding: bytes) == hello)
        #expect(hello.encoded() == bytes)
    }
}
