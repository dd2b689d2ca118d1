public import Glibc

/// Whether a key sorts before another one as LMDB has it.
@inlinable
public func sortsBefore(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Bool {
    let isShorter = left.count < right.count
    guard let leftBytes = left.baseAddress, let rightBytes = right.baseAddress else {
        return isShorter
    }
    let order = unsafe memcmp(leftBytes, rightBytes, min(left.count, right.count))
    return order == 0 ? isShorter : order < 0
}
