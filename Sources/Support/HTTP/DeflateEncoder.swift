import Basics

/// Writes DEFLATE blocks (RFC 1951). It tries one candidate for each match and searches less where
/// it finds none. zlib does not, which makes it many times slower on the base64 in Secrets.
@safe struct DeflateEncoder {
    private struct Match {
        let start: Int
        let length: Int
        let distance: Int
    }

    private typealias Symbol = (index: Int, extra: Int, extraBits: Int)

    private static var blockBytes: Int { 128 << 10 }
    private static var hashBits: Int { 13 }
    private static var endOfBlock: Int { 256 }

    private let out: UnsafeMutableRawPointer
    private var count: Int = 0
    /// The bits that follow the `count` whole bytes.
    private var bits: UInt64 = 0
    private var bitCount: Int = 0

    /// Appends blocks that end at a byte's boundary and refer to nothing before `piece`.
    static func append(_ piece: Bytes, isLast: Bool, to bytes: inout Bytes) {
        // A byte takes 14 bits at most, which leaves a full block room for its header.
        let out = UnsafeMutableRawPointer.allocate(byteCount: 2 * piece.count + 512, alignment: 8)
        defer { unsafe out.deallocate() }
        var encoder = unsafe DeflateEncoder(out: out)
        var seen = [UInt16](repeating: 0, count: 1 << hashBits)
        for start in stride(from: 0, to: piece.count, by: blockBytes) {
            let block: Range<Int> = start..<min(piece.count, start + blockBytes)
            unsafe piece.withUnsafeBytes { text in
                unsafe encoder = encoder.writing(block, of: text, matches(block, text, &seen))
            }
        }
        // An empty stored block fills the last byte.
        encoder.put(isLast ? 1 : 0, bits: 3)
        encoder.put(0, bits: -encoder.bitCount & 7)
        encoder.put(0xffff_0000, bits: 32)
        unsafe bytes += UnsafeRawBufferPointer(start: out, count: encoder.count)
    }

    private init(out: UnsafeMutableRawPointer) { unsafe self.out = out }

    /// `seen` has the low bits of the latest position of each hash.
    private static func matches(
        _ block: Range<Int>, _ text: UnsafeRawBufferPointer, _ seen: inout [UInt16]
    ) -> [Match] {
        @inline(__always) func word(_ position: Int) -> UInt64 {
            unsafe text.loadUnaligned(fromByteOffset: position, as: UInt64.self).littleEndian
        }
        var found: [Match] = []
        var (position, matched): (Int, Int) = (block.lowerBound, block.lowerBound)
        while position &+ 8 <= block.upperBound {
            let sixBytes: UInt64 = word(position) &<< 16
            let hash = Int((sixBytes &* 0x9e37_79b1_85eb_ca87) >> (64 - hashBits))
            let distance = Int(UInt16(truncatingIfNeeded: position) &- seen[hash])
            seen[hash] = UInt16(truncatingIfNeeded: position)
            guard distance > 0, distance <= min(position, 32_768),
                word(position &- distance) &<< 16 == sixBytes
            else {
                position &+= min(32, 1 &+ (position &- matched) &>> 5)
                continue
            }
            var end: Int = position
            while end &+ 8 <= block.upperBound {
                let difference: UInt64 = word(end) ^ word(end &- distance)
                guard difference == 0 else {
                    end &+= difference.trailingZeroBitCount &>> 3
                    break
                }
                end &+= 8
            }
            while end - position >= 4 {
                let length: Int = min(end - position, 258)
                found.append(Match(start: position, length: length, distance: distance))
                position += length
            }
            matched = position
        }
        return found
    }

    /// Works on a copy, which can stay in registers.
    private func writing(_ block: Range<Int>, of text: UnsafeRawBufferPointer, _ matches: [Match])
        -> DeflateEncoder
    {
        let (literals, distances): ([UInt32], [UInt32]) = unsafe Self.codes(block, text, matches)
        var encoder: DeflateEncoder = self
        // Dynamic codes. Their lengths are written with four bits each, and without repeats.
        encoder.put(0b100, bits: 3)
        encoder.put(literals.count - 257, bits: 5)
        encoder.put(distances.count - 1, bits: 5)
        encoder.put(19 - 4, bits: 4)
        for index in 0..<19 { encoder.put(index < 3 ? 0 : 4, bits: 3) }
        let reversed: [Int] = [0, 8, 4, 12, 2, 10, 6, 14, 1, 9, 5, 13, 3, 11, 7, 15]
        for code in literals + distances { encoder.put(reversed[Int(code & 15)], bits: 4) }
        var position: Int = block.lowerBound
        for match in matches {
            unsafe encoder.put(position..<match.start, of: text, literals)
            encoder.put(Self.symbol(length: match.length), literals)
            encoder.put(Self.symbol(distance: match.distance), distances)
            position = match.start &+ match.length
        }
        unsafe encoder.put(position..<block.upperBound, of: text, literals)
        encoder.put((Self.endOfBlock, 0, 0), literals)
        return encoder
    }

    private static func codes(
        _ block: Range<Int>, _ text: UnsafeRawBufferPointer, _ matches: [Match]
    ) -> (literals: [UInt32], distances: [UInt32]) {
        var literals = [Int](repeating: 0, count: 286)
        var distances = [Int](repeating: 0, count: 30)
        (literals[endOfBlock], distances[0], distances[1]) = (1, 1, 1)
        var position: Int = block.lowerBound
        for match in matches {
            for index in position..<match.start { unsafe literals[Int(text[index])] &+= 1 }
            literals[symbol(length: match.length).index] &+= 1
            distances[symbol(distance: match.distance).index] &+= 1
            position = match.start &+ match.length
        }
        for index in position..<block.upperBound { unsafe literals[Int(text[index])] &+= 1 }
        return (HuffmanCode.make(counts: literals), HuffmanCode.make(counts: distances))
    }

    @inline(__always) private static func symbol(length: Int) -> Symbol {
        length == 258 ? (285, 0, 0) : symbol(length &- 3, precision: 2, first: 257)
    }

    @inline(__always) private static func symbol(distance: Int) -> Symbol {
        symbol(distance &- 1, precision: 1, first: 0)
    }

    /// A symbol tells a value's highest bit and the next `precision` ones. The rest are extra.
    @inline(__always) private static func symbol(_ value: Int, precision: Int, first: Int) -> Symbol
    {
        let shift: Int = max(0, 63 &- value.leadingZeroBitCount &- precision)
        let index: Int = first &+ shift &<< precision &+ value &>> shift
        return (index, value & (1 &<< shift &- 1), shift)
    }

    @inline(__always) private mutating func put(
        _ range: Range<Int>, of text: UnsafeRawBufferPointer, _ codes: [UInt32]
    ) {
        var position: Int = range.lowerBound
        while position &+ 4 <= range.upperBound {
            for offset in 0..<4 { unsafe add(codes[Int(text[position &+ offset])]) }
            flush()
            position &+= 4
        }
        for index in position..<range.upperBound { unsafe add(codes[Int(text[index])]) }
        flush()
    }

    @inline(__always) private mutating func put(_ symbol: Symbol, _ codes: [UInt32]) {
        add(codes[symbol.index])
        put(symbol.extra, bits: symbol.extraBits)
    }

    @inline(__always) private mutating func put(_ value: Int, bits width: Int) {
        bits |= UInt64(truncatingIfNeeded: value &<< bitCount)
        bitCount &+= width
        flush()
    }

    @inline(__always) private mutating func add(_ code: UInt32) {
        bits |= UInt64(code &>> 8) &<< UInt64(truncatingIfNeeded: bitCount)
        bitCount &+= Int(code & 0xff)
    }

    @inline(__always) private mutating func flush() {
        unsafe out.storeBytes(of: bits.littleEndian, toByteOffset: count, as: UInt64.self)
        count &+= bitCount &>> 3
        bits &>>= UInt64(truncatingIfNeeded: bitCount & ~7)
        bitCount &= 7
    }
}
