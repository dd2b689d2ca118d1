import Basics
import CZlib
import Documents
import HTTP
import Testing

/// Nil unless zlib finds exactly one whole gzip member.
private func inflated(_ packed: Bytes, room: Int) -> Bytes? {
    var (source, out) = (packed, Bytes(repeating: 0, count: room + 1))
    let count: Int? = unsafe source.withUnsafeMutableBufferPointer { source in
        unsafe out.withUnsafeMutableBufferPointer { out in
            var stream = unsafe z_stream()
            unsafe (stream.next_in, stream.avail_in) = (source.baseAddress, UInt32(source.count))
            unsafe (stream.next_out, stream.avail_out) = (out.baseAddress, UInt32(out.count))
            unsafe inflateInit2_(&stream, 31, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
            defer { unsafe inflateEnd(&stream) }
            let isWhole = unsafe inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_in == 0
            return unsafe isWhole ? Int(stream.total_out) : nil
        }
    }
    return count.map { Bytes(out[..<$0]) }
}

@Test func `zlib restores what was compressed in pieces`() throws {
    var random = SeededRandom(seed: 73)
    for round in 0..<200 {
        var text: Bytes = []
        let size = round < 40 ? round : 1 << random.below(19) + random.below(9)
        while text.count < size {
            if round % 4 < 2, !text.isEmpty, random.chance(1, in: 8) {
                let distance = [1, 32_768, 32_769, 1 + random.below(70_000)][random.below(4)]
                text += text.suffix(distance).prefix(random.below(600))
            } else {
                // The uneven bytes make deep trees.
                let word = random.next()
                text.append(UInt8(round % 2 == 0 ? Int(word >> 56) : word.leadingZeroBitCount))
            }
        }
        var gzip = GzipStream()
        let cut = random.below(text.count + 1)
        var packed = gzip.compress(Bytes(text[..<cut]), isLast: false)
        packed += gzip.compress(Bytes(text[cut...]), isLast: round % 3 == 0)
        if round % 3 != 0 { packed += gzip.compress([], isLast: true) }
        let isSame = inflated(packed, room: text.count) == text
        try #require(isSame, "round \(round)")
    }
}

@Test func `Large responses use gzip if the client offers it`() async throws {
    let cluster = try await TestCluster()
    let path = TestCluster.configMaps
    for (name, size) in [("small", 120_000), ("large", 140_000), ("huge", 700_000)] {
        let data = String(repeating: "x", count: size)
        try await cluster.create(path, TestCluster.configMap(name, [:], ["a": .string(data)]))
    }
    for target in ["", "/small", "/large", "/huge", "?labelSelector=!a"] {
        let plain = await cluster.ask("GET", path + target).body
        for offer in ["gzip", "br, gzip;q=0.5", "gzip;q=0", "identity"] {
            let answer = await cluster.begin("GET", path + target, encoding: offer).answer()
            let isPacked = target != "/small" && !["gzip;q=0", "identity"].contains(offer)
            #expect(answer.headers["content-encoding"] == (isPacked ? "gzip" : nil))
            #expect((answer.body.count < plain.count / 20) == isPacked)
            let isSame =
                (isPacked ? inflated(answer.body, room: plain.count) : answer.body) == plain
            #expect(isSame, "\(target) \(offer)")
        }
    }
}
