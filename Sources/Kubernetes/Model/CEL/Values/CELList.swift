import Documents

/// A list that an expression built, or a view of a JSON array.
public struct CELList: Sendable, RandomAccessCollection {
    private var values: [CELValue] = []
    private(set) var document: [JSON]?
    private var schema: (any CELSchema)?
    private(set) var footprint: Footprint = Footprint()

    public init(_ values: [CELValue]) {
        self.values = values
        for value in values { footprint.include(value) }
    }

    init(_ items: [JSON], schema: (any CELSchema)?) {
        document = items
        self.schema = schema
        footprint.nodes += items.count
    }

    public var startIndex: Int { 0 }
    public var endIndex: Int { document?.count ?? values.count }

    public subscript(index: Int) -> CELValue {
        guard let document else { return values[index] }
        return CELValue(document[index], schema: schema?.celElement)
    }

    /// Sets and associative lists ignore order.
    func isEqual(to other: CELList) -> Bool {
        guard count == other.count else { return false }
        return schema?.celListKeys == nil ? elementsEqual(other) : Set(self) == Set(other)
    }

    /// In sets and associative lists, an element of `other` replaces the one with its key.
    func appending(_ other: CELList) -> CELList {
        let all: [CELValue] = Array(self) + Array(other)
        guard let keys: [String] = schema?.celListKeys else { return CELList(all) }
        var positions: [[CELValue?]: Int] = [:]
        var merged: [CELValue] = []
        for item in all {
            var identity: [CELValue?] = [item]
            if !keys.isEmpty, case .map(let map) = item { identity = keys.map { map[.string($0)] } }
            if let position: Int = positions[identity] {
                merged[position] = item
            } else {
                positions[identity] = merged.count
                merged.append(item)
            }
        }
        var result = CELList(merged)
        result.schema = schema
        return result
    }
}
