import Glibc

/// Calls `body` with a NULL-terminated array of C strings.
package func withCStrings<Value>(
    _ strings: [String],
    _ body: (UnsafePointer<UnsafePointer<CChar>?>) -> Value
) -> Value {
    // One buffer holds all strings, so that one pointer keeps all of them alive.
    var bytes = [CChar]()
    var offsets: [Int] = []
    for string in strings {
        offsets.append(bytes.count)
        bytes.append(contentsOf: string.utf8.map { CChar(bitPattern: $0) })
        bytes.append(0)
    }
    return unsafe bytes.withUnsafeBufferPointer { buffer in
        var pointers: [UnsafePointer<CChar>?] = unsafe offsets.map { offset in
            unsafe buffer.baseAddress?.advanced(by: offset)
        }
        unsafe pointers.append(nil)
        return unsafe pointers.withUnsafeBufferPointer { list -> Value in
            guard let base = list.baseAddress else { preconditionFailure("empty array") }
            return unsafe body(base)
        }
    }
}
