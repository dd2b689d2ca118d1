package import Basics
package import Keyspace

extension KeyRange {
    /// The ranges, in order, that hold its keys which begin with none of the prefixes.
    package func parts(outside prefixes: [Bytes]) -> [KeyRange] {
        var parts: [KeyRange] = []
        var rest: KeyRange = self
        for prefix in prefixes.sorted(by: { isOrderedBefore($0, $1) }) {
            if !rest.start.hasPrefix(prefix) {
                guard rest.contains(prefix) else { continue }
                parts.append(KeyRange(start: rest.start, end: .before(prefix)))
            }
            guard case .before(let next) = KeyRange.prefix(prefix).end, rest.contains(next)
            else { return parts }
            rest.start = next
        }
        return parts + [rest]
    }
}
