/// Hands out memory that is only ever freed as a whole, from blocks that double in size.
@unsafe struct Arena {
    private static let firstBlockBytes: Int = 2 << 10
    private static let blockBytesMax: Int = 1 << 20

    private var blocks: [UnsafeMutableRawPointer] = unsafe []
    private var free: UnsafeMutableRawBufferPointer = unsafe .init(start: nil, count: 0)
    private var blockBytes: Int = unsafe Arena.firstBlockBytes

    /// The memory is aligned to eight bytes.
    mutating func allocate(_ bytes: Int) -> UnsafeMutableRawPointer {
        let count: Int = (bytes + 7) & ~7
        if let start = unsafe free.baseAddress, unsafe count <= free.count {
            unsafe free = .init(start: start + count, count: free.count - count)
            return unsafe start
        }
        let size: Int = unsafe max(count, blockBytes)
        let block = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 8)
        unsafe blocks.append(block)
        unsafe free = .init(start: block + count, count: size - count)
        unsafe blockBytes = min(2 * blockBytes, Self.blockBytesMax)
        return unsafe block
    }

    func deallocate() {
        for index in unsafe blocks.indices { unsafe blocks[index].deallocate() }
    }
}
