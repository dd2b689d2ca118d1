import Basics
import LMDB
import Testing

private func raw<Value>(
    _ bytes: Bytes, _ body: (UnsafeRawBufferPointer) throws -> Value
) rethrows -> Value {
    try unsafe bytes.withUnsafeBytes(body)
}

private typealias Table = [Bytes: Bytes]

/// A file with layers on top shows what a sorted dictionary with the same changes shows.
@Suite struct LayerTests {
    private let directory = TemporaryDirectory()
    private let environment: Environment
    private let table: Database

    init() throws {
        environment = try Environment(path: directory.path)
        let transaction = try environment.beginWrite()
        table = try transaction.create("t")
        try transaction.commit()
    }

    private func key(_ random: inout SeededRandom) -> Bytes {
        (0...random.below(3)).map { _ in [0, 1, 2, 255][random.below(4)] }
    }

    private func change(
        _ layer: Layer, _ sequence: UInt64, over lower: Layer?, _ model: inout Table,
        _ random: inout SeededRandom
    ) throws {
        let read = try environment.beginRead()
        let changes = unsafe LayeredChanges(
            layer, sequence: sequence, over: lower?.view(at: .max), read.view, of: environment)
        for _ in 0...random.below(12) {
            let key = key(&random)
            if random.chance(2, in: 5) {
                let wasThere = unsafe try raw(key) { unsafe try changes.delete($0, in: table) }
                #expect(wasThere == (model.removeValue(forKey: key) != nil))
            } else {
                let value = Bytes(repeating: UInt8(random.below(256)), count: random.below(900))
                unsafe try raw(key) { key in
                    unsafe try raw(value) { unsafe try changes.put(key, $0, in: table) }
                }
                model[key] = value
            }
        }
        unsafe try expect(changes.view, model, &random)
    }

    private func commit(_ layer: Layer) throws {
        let transaction = try environment.beginWrite()
        unsafe try transaction.changes.write(layer.view(at: .max)) {}
        try transaction.commit()
    }

    private func expect(_ view: LayeredView, _ model: Table, _ random: inout SeededRandom) throws {
        let keys = model.keys.sorted { $0.lexicographicallyPrecedes($1) }
        var cursor = unsafe try view.cursor(table)
        func walk(from first: Cursor.Entry?) throws -> [Bytes] {
            var (found, next) = unsafe ([Bytes](), first)
            while let entry = unsafe next {
                let (key, value) = unsafe (Bytes(entry.key), Bytes(entry.value))
                #expect(value == model[key])
                found.append(key)
                unsafe next = try cursor.next()
            }
            return found
        }
        let (all, last) = unsafe (
            try walk(from: cursor.first()), try cursor.last().map { unsafe Bytes($0.key) }
        )
        let count = unsafe try view.entries(of: table)
        #expect(all == keys && last == keys.last && count == keys.count)
        for _ in 0..<6 {
            let key = key(&random)
            let rest = Array(keys.drop { $0.lexicographicallyPrecedes(key) })
            let before = keys.dropLast(rest.count).last
            unsafe try raw(key) { raw in
                let value = unsafe try view.get(raw, in: table).map { unsafe Bytes($0) }
                let above = unsafe try walk(from: cursor.seek(atLeast: raw))
                let found = unsafe try walk(from: cursor.find(raw))
                let below = unsafe try cursor.seek(below: raw).map { unsafe Bytes($0.key) }
                #expect(value == model[key] && above == rest && below == before)
                #expect(found == (value == nil ? [] : rest))
                // Within a prefix, a search that sees no other changes finds the same.
                let prefix = unsafe UnsafeRawBufferPointer(rebasing: raw[..<1])
                let near = unsafe [
                    try cursor.seek(below: raw, changesWithin: prefix).map { unsafe Bytes($0.key) },
                    try cursor.seek(atLeast: raw, changesWithin: prefix).map {
                        unsafe Bytes($0.key)
                    },
                ]
                let within: (Bytes?) -> Bytes? = { $0?.first == key.first ? $0 : nil }
                #expect(near.map(within) == [before, rest.first].map(within))
            }
        }
    }

    @Test(arguments: UInt64(0)..<30)
    func `Every published state reads as its changes left it`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var (upper, lower, states) = (Layer(), Layer?.none, [Table()])
        for _ in 0..<60 {
            var model = states[states.count - 1]
            try change(upper, UInt64(states.count), over: lower, &model, &random)
            if random.chance(1, in: 5) {
                upper.undo(after: UInt64(states.count - 1))
            } else {
                states.append(model)
            }
            // Also while the file has the lower layer already.
            if let lower, random.chance(1, in: 3) { try commit(lower) }
            let sequence = random.below(states.count)
            do {
                let read = try environment.beginRead()
                let view = unsafe LayeredView(
                    read.view, upper: upper.view(at: UInt64(sequence)), lower: lower?.view(at: .max)
                )
                unsafe try expect(view, states[sequence], &random)
            }
            guard random.chance(1, in: 6) else { continue }
            if let lower { try commit(lower) }
            (upper, lower, states) = (Layer(), upper, [states[states.count - 1]])
        }
        for layer in [lower, upper] { if let layer { try commit(layer) } }
        let read = try environment.beginRead()
        unsafe try expect(LayeredView(read.view), states[states.count - 1], &random)
    }

    @Test func `A key that LMDB would refuse is refused before the commit`() throws {
        let layer = Layer()
        let read = try environment.beginRead()
        let changes = unsafe LayeredChanges(
            layer, sequence: 1, over: nil, read.view, of: environment)
        for count in [0, 512] {
            let error = #expect(throws: LMDBError.self) {
                unsafe try raw(Bytes(repeating: 1, count: count)) {
                    unsafe try changes.put($0, $0, in: table)
                }
            }
            #expect(error?.message.contains("MDB_BAD_VALSIZE") == true)
        }
        #expect(layer.weight == 0)
    }

    @Test func `A layer weighs the pages that its commit copies, up to the whole table`() throws {
        let filled = Layer()
        func put(_ numbers: some Sequence<UInt32>, in layer: Layer) throws {
            let read = try environment.beginRead()
            let changes = unsafe LayeredChanges(
                layer, sequence: 1, over: nil, read.view, of: environment)
            for number in numbers {
                unsafe try withUnsafeBytes(of: number.bigEndian) {
                    unsafe try changes.put($0, $0, in: table)
                }
            }
        }
        try put(0..<50_000, in: filled)
        try commit(filled)
        let tableBytes = Int(try environment.usage(of: [table]).bytesInUse)
        let (few, all) = (Layer(), Layer())
        try put(stride(from: 0, to: 50_000, by: 5_000), in: few)
        try put(stride(from: 0, to: 50_000, by: 10), in: all)
        #expect((40_960..<200_000).contains(few.weight))
        #expect((tableBytes * 9 / 10..<2 * tableBytes).contains(all.weight))
    }
}
