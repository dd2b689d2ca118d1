/// How large a value is once its shared parts are written out.
package struct Extent {
    package private(set) var nodes: Int = 0
    /// Roughly the length of its JSON text.
    package private(set) var bytes: Int = 0
    /// Levels of arrays and objects.
    package private(set) var depth: Int = 0

    package init(_ json: JSON) { add(json, level: 1) }

    private mutating func add(_ json: JSON, level: Int) {
        nodes += 1
        bytes += 3
        switch json {
        case .string(let text): bytes += text.utf8.count
        case .array(let elements):
            depth = max(depth, level)
            for element in elements { add(element, level: level + 1) }
        case .object(let object):
            depth = max(depth, level)
            for member in object {
                bytes += member.key.utf8.count + 3
                add(member.value, level: level + 1)
            }
        default: break
        }
    }
}
