import Basics
import Glibc
import Objects
import Store

extension ArraySlice<UInt8> {
    /// Whether this JSON text holds one of the words, which takes far less time than its parsing.
    func mentions(anyOf words: [String]) -> Bool {
        let text = String(decoding: self, as: UTF8.self)
        return words.contains { unsafe strstr(text, $0) != nil }
    }
}

extension KeyValue {
    /// Whether the text of this stored object holds one of the words.
    func mentions(anyOf words: [String]) -> Bool {
        value.dropFirst(StoredValue.headerBytes).mentions(anyOf: words)
    }
}
