import Basics
import Documents
import Objects

extension Representer {
    /// A get converts anew, as upstream's does: its client may write the result back, and the
    /// webhook may have been repaired meanwhile.
    private var conversionCache: RepresentationCache? { use == .get ? nil : cache }

    /// Custom resources in the served version, with the stored one's current defaults. Items that
    /// are stored that way, and built-in ones, keep their bytes.
    func presented(_ items: [ReadItem]) async throws(APIError) -> [ReadItem] {
        guard let custom: any CustomVersion = kind.custom else { return items }
        var result: [ReadItem] = items
        var stale: [Int] = []
        for (index, item) in items.enumerated() {
            if let known: Bytes = conversionCache?.find(key(.converted, item)) {
                result[index].source = .verified(known)
                continue
            }
            let stored: StoredValue = try item.stored(as: kind).stored
            result[index].source = .verified(stored.value)
            if !custom.isCurrent(stored, revision: item.revision) { stale.append(index) }
        }
        if !stale.isEmpty, let conversionCache {
            stale = try await share(stale, &result, custom, conversionCache)
        }
        // Another reader's failure may be due to other objects, so it is not this one's.
        if !stale.isEmpty { _ = try await convert(stale, &result, custom) }
        return result
    }

    /// Converts what no other reader is converting, and waits for the rest. Returns the items that
    /// those readers have failed to convert.
    private func share(
        _ indexes: [Int], _ items: inout [ReadItem], _ custom: any CustomVersion,
        _ cache: RepresentationCache
    ) async throws(APIError) -> [Int] {
        let batch = Conversions.Batch()
        var own: [Int] = []
        var awaited: [(Int, Conversions.Batch)] = []
        for index in indexes {
            switch cache.conversions.claim(
                key(.converted, items[index]), for: batch, unlessIn: cache)
            {
            case .done(let value): items[index].source = .verified(value)
            case .underWay(let other): awaited.append((index, other))
            case .granted: own.append(index)
            }
        }
        if !own.isEmpty {
            let keys: [RepresentationCache.Key] = own.map { key(.converted, items[$0]) }
            var values: [Bytes] = []
            defer { cache.conversions.finish(batch, keys: keys, values: values) }
            values = try await convert(own, &items, custom)
        }
        var failed: [Int] = []
        for (index, other) in awaited {
            if let value: Bytes = try await other.value(key(.converted, items[index])) {
                items[index].source = .verified(value)
            } else {
                failed.append(index)
            }
        }
        return failed
    }

    private func convert(
        _ indexes: [Int], _ items: inout [ReadItem], _ custom: any CustomVersion
    ) async throws(APIError) -> [Bytes] {
        var stored: [StoredItem] = []
        for index in indexes { stored.append(try items[index].stored(as: kind)) }
        // The first conversion also builds the schemas.
        let values: [Bytes] = try await offLoop {
            [stored] () async throws(APIError) in
            var values: [Bytes] = stored.map { custom.relabeled($0.stored) ?? [] }
            let rest: [Int] = values.indices.filter { values[$0].isEmpty }
            var objects: [JSON] = []
            for index in rest { objects.append(try stored[index].object().json) }
            for (index, json) in zip(rest, try await custom.convert(objects)) {
                // The copy has no spare capacity.
                values[index] = unsafe StoredValue.encode(json).withUnsafeBytes { unsafe Bytes($0) }
            }
            return values
        }
        for (index, value) in zip(indexes, values) {
            conversionCache?.keep(value, for: key(.converted, items[index]), isListed: use == .list)
            items[index].source = .verified(value)
        }
        return values
    }
}
