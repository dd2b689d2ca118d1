package import Basics
package import Store

extension Store {
    /// A watch passes about this many records in the time of one read.
    private static var recordsPerRead: Int64 { 8 }

    /// The values that a key of the local replica got after `low` and up to `high`, oldest first.
    /// The cost follows their number, whereas a watch passes the records of all keys.
    ///
    /// Nil if a watch has to find them, because they are many or the key has been absent.
    package func rareVersions(of key: Bytes, after low: Int64, through high: Int64)
        async throws(StoreError) -> [KeyValue]?
    {
        guard low > 0, let first: KeyValue = try await localValue(of: key, at: low),
            var value: KeyValue = try await localValue(of: key, at: high),
            // A read sees whole commits.
            first.modRevision <= low, first.createRevision == value.createRevision,
            value.version - first.version <= (high - low) / Self.recordsPerRead
        else { return nil }
        var found: [KeyValue] = []
        while value.modRevision > low {
            found.append(value)
            guard let earlier: KeyValue = try await localValue(of: key, at: value.modRevision - 1),
                earlier.version == value.version - 1
            else { return nil }
            value = earlier
        }
        return found.reversed().filter { $0.modRevision <= high }
    }

    private func localValue(of key: Bytes, at revision: Int64) async throws(StoreError) -> KeyValue?
    {
        if Task.isCancelled { throw .cancelled }
        var request = RangeRequest(.key(key), revision: revision)
        request.isSerializable = true
        return try await range(request).keyValues.first
    }
}
