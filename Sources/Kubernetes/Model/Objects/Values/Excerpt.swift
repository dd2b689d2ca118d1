package import Basics

/// The parts of a document that a reader needs. They are cut from its text, and the rest is passed
/// over without being parsed.
package struct Excerpt: Sendable {
    private var isWhole: Bool = false
    private var members: [(key: Bytes, part: Excerpt)] = []
    /// The member that stands for all keys that are not named.
    private var wildcard: Int?

    /// The value at the end of each path is kept whole. A path goes through every element of an
    /// array, and `*` is any key that no other path names. A scalar in a path's way becomes null.
    package init(_ paths: [[String]]) {
        for path in paths { add(path[...]) }
    }

    private mutating func add(_ path: ArraySlice<String>) {
        guard let first: String = path.first else { return isWhole = true }
        let key = Bytes(first.utf8)
        let index: Int = members.firstIndex { $0.key == key } ?? members.count
        if index == members.count { members.append((key, Excerpt([]))) }
        if first == "*" { wildcard = index }
        members[index].part.add(path.dropFirst())
    }

    /// JSON text with these parts of an object. It is all of the text if that is irregular.
    package func text(of stored: StoredValue) -> Bytes {
        unsafe stored.body.withUnsafeBufferPointer { text in
            var cursor = unsafe CompactJSONCursor(text)
            var out: Bytes = []
            out.reserveCapacity(224)
            copy(&cursor, to: &out, depth: 0)
            return unsafe cursor.hasFailed ? Bytes(text) : out
        }
    }

    private func copy(_ cursor: inout CompactJSONCursor, to out: inout Bytes, depth: Int) {
        let start: Int = cursor.position
        if isWhole || depth > 32 {
            cursor.skipValue()
            unsafe out += cursor.text(from: start)
        } else if cursor.skip("{") {
            out.append(UInt8(ascii: "{"))
            if !cursor.skip("}") { copyMembers(&cursor, to: &out, depth: depth) }
            out.append(UInt8(ascii: "}"))
        } else if cursor.skip("[") {
            out.append(UInt8(ascii: "["))
            while !cursor.skip("]"), !cursor.hasFailed {
                if cursor.skip(",") { out.append(UInt8(ascii: ",")) }
                copy(&cursor, to: &out, depth: depth + 1)
            }
            out.append(UInt8(ascii: "]"))
        } else {
            cursor.skipValue()
            out += "null".utf8
        }
    }

    private func copyMembers(_ cursor: inout CompactJSONCursor, to out: inout Bytes, depth: Int) {
        var copied: Int = 0
        repeat {
            if depth == 0, wildcard == nil, copied == members.count { return }
            let start: Int = cursor.position
            guard let key = unsafe cursor.plainString() else { return cursor.fail() }
            cursor.expect(":")
            let named: Int? = members.indices.first {
                unsafe members[$0].key.count == key.count && members[$0].key.elementsEqual(key)
            }
            guard let index: Int = named ?? wildcard else {
                cursor.skipValue()
                continue
            }
            if copied > 0 { out.append(UInt8(ascii: ",")) }
            copied += 1
            unsafe out += cursor.text(from: start)
            members[index].part.copy(&cursor, to: &out, depth: depth + 1)
        } while cursor.skip(",")
        cursor.expect("}")
    }
}

extension StoredValue {
    /// Appends the text of the metadata, with a resource version unless `revision` is 0. It reads
    /// nothing else of the object.
    package func appendMetadata(to out: inout Bytes, revision: Int64) throws(StoredValueError) {
        let length: Int? = unsafe value[(splicePoint - 1)...].withUnsafeBufferPointer { text in
            var cursor = unsafe CompactJSONCursor(text)
            cursor.skipValue()
            return cursor.hasFailed ? nil : cursor.position
        }
        guard let length, !isSealed else { throw isSealed ? .sealed : .damaged("it ends early") }
        out.reserveCapacity(out.count + length + 48)
        out.append(UInt8(ascii: "{"))
        if revision > 0 { Self.appendVersion(revision, isLast: length == 2, to: &out) }
        out += value[splicePoint..<splicePoint + length - 1]
    }
}
