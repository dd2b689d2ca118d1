import Documents

/// Where the keys and values of a compact JSON text are, in document order.
struct JSONOutline {
    struct Node {
        /// The first byte, which tells the type.
        let first: UInt8
        var hasEscapes: Bool = false
        let start: Int
        var end: Int = 0
        /// The index of the node after this one and its children.
        var next: Int = 0

        var isPlainString: Bool { first == UInt8(ascii: "\"") && !hasEscapes }
        /// A string without its quotes.
        var content: Range<Int> { start + 1..<end - 1 }
    }

    private(set) var nodes: [Node] = []

    /// Nil for a text with white space, deep nesting or a broken structure.
    init?(_ text: Span<UInt8>) {
        nodes.reserveCapacity(min(text.count / 6, 4096))
        guard add(text, at: 0, depth: 0) == text.count else { return nil }
    }

    /// Returns the end of the value.
    private mutating func add(_ text: Span<UInt8>, at start: Int, depth: Int) -> Int? {
        guard start < text.count else { return nil }
        var node = Node(first: text[start], start: start)
        var end: Int = start + 1
        switch node.first {
        case UInt8(ascii: "{"), UInt8(ascii: "["): return addContainer(text, node, depth: depth)
        case UInt8(ascii: "\""):
            while end < text.count, text[end] != UInt8(ascii: "\"") {
                if text[end] == UInt8(ascii: "\\") {
                    node.hasEscapes = true
                    end &+= 1
                }
                end &+= 1
            }
            guard end < text.count else { return nil }
            end += 1
        default:
            guard Self.isLiteral(node.first) else { return nil }
            while end < text.count, Self.isLiteral(text[end]) { end += 1 }
        }
        node.end = end
        node.next = nodes.count + 1
        nodes.append(node)
        return end
    }

    private static func isLiteral(_ byte: UInt8) -> Bool {
        byte &- 0x61 < 26 || (0x2d...0x39).contains(byte) || byte == UInt8(ascii: "+")
    }

    private mutating func addContainer(_ text: Span<UInt8>, _ node: Node, depth: Int) -> Int? {
        var position: Int = node.start + 1
        guard depth < InputLimits.depthMax, position < text.count else { return nil }
        let index: Int = nodes.count
        nodes.append(node)
        // In ASCII, a closing bracket or brace is two after the opening one.
        while text[position] != node.first + 2 {
            if position > node.start + 1 {
                guard text[position] == UInt8(ascii: ",") else { return nil }
                position += 1
            }
            if node.first == UInt8(ascii: "{") {
                guard let colon: Int = add(text, at: position, depth: depth + 1),
                    colon < text.count,
                    text[position] == UInt8(ascii: "\""), text[colon] == UInt8(ascii: ":")
                else { return nil }
                position = colon + 1
            }
            guard let end: Int = add(text, at: position, depth: depth + 1), end < text.count else {
                return nil
            }
            position = end
        }
        nodes[index].end = position + 1
        nodes[index].next = nodes.count
        return position + 1
    }
}
