import Basics
import Documents
import Testing

@Test func `Base64 by words equals base64 by characters`() throws {
    var random = SeededRandom(seed: 73)
    for count in 0..<300 {
        let bytes = (0..<count).map { _ in UInt8(random.below(256)) }
        let text = Base64.encode(bytes)
        // A line end at the start turns the fast path off.
        #expect(Base64.decode("\n" + text) == .success(bytes))
        #expect(Base64.decode(text) == .success(bytes))
        #expect(Base64.encode(bytes.lazy.map { $0 }) == text)
        var damaged = Bytes(text.utf8)
        damaged.insert(UInt8(random.below(128)), at: random.below(damaged.count + 1))
        let other = String(decoding: damaged, as: UTF8.self)
        switch (Base64.decode(other), Base64.decode("\n" + other)) {
        case (.failure(let fast), .failure(let plain)): #expect(fast.offset + 1 == plain.offset)
        case (let fast, let plain): #expect(fast == plain)
        }
    }
}

@Test func `Long strings are written and parsed as short ones are`() throws {
    var random = SeededRandom(seed: 73)
    for code: UInt8 in 0...255 {
        let text =
            String(repeating: "a", count: 3000 + random.below(8)) + String(Unicode.Scalar(code))
            + String(repeating: "b", count: random.below(20))
        var plain: Bytes = []
        JSON.writeEscaped(text, to: &plain)
        #expect(JSON.string(text).bytes() == plain)
        #expect(try JSON.parse(plain) == .string(text))
        if code < 0x20 { #expect((try? JSON.parse("\"\(text)\"")) == nil) }
    }
}

@Test func `Every character in long base64 is read as it is in short`() {
    for code: UInt8 in 0...255 {
        let group = "AB\(Unicode.Scalar(code))D"
        let long = Base64.decode(group + String(repeating: "A", count: 64))
        let plain = Base64.decode("\n" + group + String(repeating: "A", count: 64))
        #expect((try? long.get()) == (try? plain.get()))
    }
}

@Test func `Any byte at any place of a block of base64 is read as by the plain code`() throws {
    var random = SeededRandom(seed: 113)
    for place in 0..<64 {
        var text = Bytes(Base64.encode((0..<96).map { _ in UInt8(random.below(256)) }).utf8)
        for code: UInt8 in 0...255 {
            text[place] = code
            let other = String(decoding: text, as: UTF8.self)
            try #require(
                (try? Base64.decode(other).get()) == (try? Base64.decode("\n" + other).get()))
        }
    }
}

@Test func `Escapes at any place of a string are written and parsed as by the plain code`() throws {
    var random = SeededRandom(seed: 97)
    for round in 0..<1024 {
        let marks = ["\n", "\"", "n", "é", String(Unicode.Scalar(UInt8(round % 256)))]
        let text = (0..<1 + random.below(6)).map { _ in
            String(repeating: "a", count: random.below([2, 20, 3000][random.below(3)]))
                + marks[random.below(marks.count)]
        }.joined()
        var plain: Bytes = []
        JSON.writeEscaped(text, to: &plain)
        try #require(JSON.string(text).bytes() == plain)
        try #require(JSON.parse(plain) == .string(text))
    }
    #expect(JSON.string("<\u{1f}&").bytes() == Bytes(#""\u003c\u001f\u0026""#.utf8))
}
