import Documents
import Objects

extension StoredItem {
    /// Custom resources in the version of their `kind`, with that version's current defaults.
    /// Items that are stored that way, and built-in ones, keep their bytes.
    static func presented(_ items: [StoredItem]) async throws(APIError) -> [StoredItem] {
        guard let kind: ResourceKind = items.first?.kind, let custom = kind.custom else {
            return items
        }
        var result: [StoredItem] = items
        let stale: [Int] = items.indices.filter {
            !custom.isCurrent(items[$0].stored, revision: items[$0].revision)
        }
        // Only one batch is decoded at a time.
        for start in stride(from: 0, to: stale.count, by: 500) {
            let batch: ArraySlice<Int> = stale[start...].prefix(500)
            var objects: [JSON] = []
            for index in batch { objects.append(try items[index].object().json) }
            for (index, json) in zip(batch, try await custom.convert(objects)) {
                result[index] = try StoredItem(
                    kind: kind, key: [], value: StoredValue.encode(json),
                    revision: items[index].revision)
            }
        }
        return result
    }
}

extension Selection {
    /// Presents the items, and applies the field selector that needs the presented form.
    func presented(_ items: [StoredItem]) async throws(APIError) -> [StoredItem] {
        let all: [StoredItem] = try await StoredItem.presented(items)
        guard let customFields else { return all }
        var selected: [StoredItem] = []
        for item in all where customFields.matches(object: try item.object().json) {
            selected.append(item)
        }
        return selected
    }
}
