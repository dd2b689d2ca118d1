/// The last few values that were added, for a cache that is too small to need an index.
public struct RecentFew<Element> {
    @usableFromInline var elements: [Element] = []
    /// Where the next one goes.
    @usableFromInline var next = 0

    @inlinable static var countMax: Int { 8 }

    @inlinable public init() {}

    /// Takes the place of the oldest one, once there are enough.
    @inlinable public mutating func add(_ element: Element) {
        if next == elements.count { elements.append(element) } else { elements[next] = element }
        next = (next + 1) % Self.countMax
    }

    /// The newest one that is wanted.
    @inlinable public func first(where isWanted: (Element) -> Bool) -> Element? {
        for age in 0..<elements.count {
            let place = (next - 1 - age + Self.countMax) % Self.countMax
            if isWanted(elements[place]) { return elements[place] }
        }
        return nil
    }

    @inlinable public mutating func removeAll() {
        elements.removeAll(keepingCapacity: true)
        next = 0
    }
}

extension RecentFew: Sendable where Element: Sendable {}
