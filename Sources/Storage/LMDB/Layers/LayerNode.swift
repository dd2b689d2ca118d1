import Synchronization

/// One key of a `Layer`: a node of its table's skip list, with every value that the key has had.
///
/// In memory a node is its key's length, the pointer to its newest value, its links and its key.
/// One thread writes, and any number read without a lock. The writer therefore fills a node or a
/// value first, and then publishes it by storing one pointer.
@unsafe struct LayerNode: Equatable {
    private typealias Link = Atomic<UnsafeMutableRawPointer?>

    /// What a change made of a key. The value's bytes follow it in memory.
    @unsafe struct Version {
        var older: UnsafeMutableRawPointer?
        /// Of the change.
        var sequence: UInt64
        /// Negative for a deletion.
        var valueBytes: Int
    }

    /// What a layer says of a key.
    @unsafe enum Content {
        /// The layers below decide.
        case unchanged
        case deleted
        case value(UnsafeRawBufferPointer)
    }

    static let heightMax: Int = 10
    private static let linksOffset: Int = 16

    let address: UnsafeMutableRawPointer

    static func == (left: LayerNode, right: LayerNode) -> Bool {
        unsafe left.address == right.address
    }

    static func bytes(height: Int, keyBytes: Int) -> Int {
        unsafe linksOffset + 8 * height + keyBytes
    }

    /// Makes a node without values or successors in `bytes(height:keyBytes:)` of memory.
    static func make(
        at address: UnsafeMutableRawPointer, height: Int, key: UnsafeRawBufferPointer
    ) -> LayerNode {
        let keyOffset: Int = unsafe bytes(height: height, keyBytes: 0)
        unsafe address.storeBytes(of: UInt32(keyOffset), as: UInt32.self)
        unsafe address.storeBytes(of: UInt32(key.count), toByteOffset: 4, as: UInt32.self)
        let links = unsafe (address + 8).bindMemory(to: Link.self, capacity: height + 1)
        for slot in 0...height { unsafe (links + slot).initialize(to: Link(nil)) }
        unsafe UnsafeMutableRawBufferPointer(start: address + keyOffset, count: key.count)
            .copyMemory(from: key)
        return unsafe LayerNode(address: address)
    }

    var key: UnsafeRawBufferPointer {
        unsafe UnsafeRawBufferPointer(
            start: address + Int(address.load(as: UInt32.self)),
            count: Int(address.load(fromByteOffset: 4, as: UInt32.self)))
    }

    private var newest: UnsafeMutablePointer<Link> {
        unsafe (address + 8).assumingMemoryBound(to: Link.self)
    }

    func next(_ level: Int = 0) -> LayerNode? {
        guard let next = unsafe (newest + 1 + level).pointee.load(ordering: .acquiring) else {
            return nil
        }
        return unsafe LayerNode(address: next)
    }

    func link(_ node: LayerNode?, at level: Int) {
        unsafe (newest + 1 + level).pointee.store(node?.address, ordering: .releasing)
    }

    /// The key as the changes up to `sequence` left it.
    func content(at sequence: UInt64) -> Content {
        var next = unsafe newest.pointee.load(ordering: .acquiring)
        while let place = unsafe next {
            let version = unsafe place.load(as: Version.self)
            if unsafe version.sequence <= sequence {
                guard unsafe version.valueBytes >= 0 else { return unsafe .deleted }
                return unsafe .value(
                    UnsafeRawBufferPointer(
                        start: place + MemoryLayout<Version>.size, count: version.valueBytes))
            }
            unsafe next = version.older
        }
        return unsafe .unchanged
    }

    /// Makes the memory at `place` the newest version. Nobody reads its value before `sequence` is
    /// published, so the caller may fill that afterwards.
    func push(at place: UnsafeMutableRawPointer, sequence: UInt64, valueBytes: Int) {
        let older = unsafe newest.pointee.load(ordering: .relaxed)
        unsafe place.storeBytes(
            of: Version(older: older, sequence: sequence, valueBytes: valueBytes), as: Version.self)
        unsafe newest.pointee.store(place, ordering: .releasing)
    }

    /// Drops the versions of the changes after `sequence`.
    func pop(after sequence: UInt64) {
        while let version = unsafe newest.pointee.load(ordering: .relaxed)?.load(as: Version.self),
            unsafe version.sequence > sequence
        {
            unsafe newest.pointee.store(version.older, ordering: .releasing)
        }
    }
}
