import Basics
import HTTP
import Store
import TestSupport
import Testing

@Test(arguments: ["http", "https"])
func `A lagging replica's answer shows the member change`(scheme: String) async throws {
    try await withServedStore { store, port in
        let (old, new) = ("\(scheme)://127.0.0.1:1", bytes("\(scheme)://127.0.0.1:2"))
        store.setMembers([
            Member(id: 0x77, name: "one", peerURLs: [old], clientURLs: [], isLearner: true)
        ])
        try await withChannel(port) { channel in
            let service = "/etcdserverpb.Cluster/"
            let url: Bytes = [UInt8(new.count)] + new
            let added = try await channel.call(service + "MemberAdd", [0x0a] + url).get()
            #expect(added.firstRange(of: url) != nil)
            let updated = try await channel.call(service + "MemberUpdate", [8, 0x77, 0x12] + url)
                .get()
            let isLearner: Bytes = [0x28, 1]
            #expect(Bytes(updated.suffix(url.count + 2)) == url + isLearner)
            let other = bytes("\(scheme == "http" ? "https" : "http")://127.0.0.1:2")
            let refused = await channel.call(
                service + "MemberUpdate", [8, 0x77, 0x12, UInt8(other.count)] + other)
            #expect("\(refused)".contains("cannot be changed"))
            let promoted = try await channel.call(service + "MemberPromote", [8, 0x77]).get()
            #expect(Bytes(promoted.suffix(old.count)) == bytes(old))
        }
    }
}

@Test(arguments: [false, true])
func `A new member is called a learner only if it has to be promoted`(asLearner: Bool) async throws
{
    try await withServedStore { _, port in
        try await withChannel(port) { channel in
            let url = bytes("https://127.0.0.1:2")
            let request: Bytes = [0x0a, UInt8(url.count)] + url + [0x10, asLearner ? 1 : 0]
            let answer = try await channel.call("/etcdserverpb.Cluster/MemberAdd", request).get()
            // The new member comes before the list of all.
            let end = try #require(answer.firstRange(of: url)).upperBound
            #expect(answer[end...].starts(with: [0x28, 1]) == asLearner)
        }
    }
}

@Test func `A promotion waits a moment for its learner`() async throws {
    try await withServedStore { _, port in
        try await withChannel(port) { channel in
            let path = "/etcdserverpb.Cluster/MemberPromote"
            _ = try await channel.call(path, [8, 0x78]).get()
            let refused = await channel.call(path, [8, 0x79])
            #expect("\(refused)".contains("in sync with leader"))
        }
    }
}
