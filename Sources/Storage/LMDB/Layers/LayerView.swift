import Synchronization

/// A `Layer` as one of its changes left it. It is valid while the layer lives.
@unsafe public struct LayerView {
    private static let countersCount: Int = Layer.tablesMax + 1
    private static var countersBytes: Int { unsafe 8 * countersCount }
    private static var headBytes: Int {
        unsafe LayerNode.bytes(height: LayerNode.heightMax, keyBytes: 0)
    }

    /// The counters, and then the head of each table's list.
    private let start: UnsafeMutableRawPointer
    var sequence: UInt64

    static func allocate() -> LayerView {
        let start = unsafe UnsafeMutableRawPointer.allocate(
            byteCount: countersBytes + Layer.tablesMax * headBytes, alignment: 8)
        let counters = unsafe start.bindMemory(to: Atomic<Int>.self, capacity: countersCount)
        for index in unsafe 0..<countersCount {
            unsafe (counters + index).initialize(to: Atomic(0))
        }
        for table in 0..<Layer.tablesMax {
            _ = unsafe LayerNode.make(
                at: start + countersBytes + table * headBytes, height: LayerNode.heightMax,
                key: UnsafeRawBufferPointer(start: nil, count: 0))
        }
        return unsafe LayerView(start: start, sequence: 0)
    }

    func deallocate() { unsafe start.deallocate() }

    var skippedKeys: UnsafeMutablePointer<Atomic<Int>> {
        unsafe start.assumingMemoryBound(to: Atomic<Int>.self)
    }

    /// About how much a table gains by the layer, with the change that is under way.
    func addedBytes(_ database: Database) -> UnsafeMutablePointer<Atomic<Int>> {
        unsafe skippedKeys + 1 + Int(database.identifier)
    }

    /// The node before a table's first.
    func head(_ database: Database) -> LayerNode {
        assert(database.identifier < Layer.tablesMax, "a layer has a list for every table")
        return unsafe LayerNode(
            address: start + Self.countersBytes + Int(database.identifier) * Self.headBytes)
    }

    /// The nodes on both sides of a key; without a key, the table's last node and nil.
    ///
    /// - Parameter path: gets the last node below the key on each level.
    @inline(__always)
    func search(
        _ key: UnsafeRawBufferPointer?, in database: Database,
        path: UnsafeMutablePointer<LayerNode>? = nil
    ) -> (below: LayerNode?, atLeast: LayerNode?) {
        let head = unsafe head(database)
        var below = unsafe head
        var atLeast: LayerNode?
        for level in unsafe (0..<LayerNode.heightMax).reversed() {
            while let next = unsafe below.next(level), unsafe next != atLeast {
                if let key = unsafe key, unsafe !sortsBefore(next.key, key) {
                    unsafe atLeast = next
                    break
                }
                unsafe below = next
            }
            unsafe path?[level] = below
        }
        return unsafe (below == head ? nil : below, atLeast)
    }

    func content(of key: UnsafeRawBufferPointer, in database: Database) -> LayerNode.Content {
        guard unsafe head(database).next() != nil,
            let node = unsafe search(key, in: database).atLeast, unsafe !sortsBefore(key, node.key)
        else { return unsafe .unchanged }
        return unsafe node.content(at: sequence)
    }

    /// Visits the keys of a table that the layer changes, in order. A deleted key has no value.
    func forEach(
        in database: Database,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer?) throws(LMDBError) -> Void
    ) throws(LMDBError) {
        var next = unsafe head(database).next()
        while let node = unsafe next {
            switch unsafe node.content(at: sequence) {
            case .unchanged: break
            case .deleted: unsafe try visit(node.key, nil)
            case .value(let value): unsafe try visit(node.key, value)
            }
            unsafe next = node.next()
        }
    }
}
