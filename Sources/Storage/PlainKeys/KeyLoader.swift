package import Basics
package import Store

/// Loads lines of `KeyRecord` into a store, in batches and in their order.
///
/// It stops at the first line that is malformed, reserved or refused, after it has written all
/// lines before it. A key whose lease the store lacks is left out, as it would never expire.
package struct KeyLoader {
    /// Says where a load has stopped. The lines before `line` are done.
    package struct Failure: Error {
        package enum Cause: Sendable, Equatable {
            case malformed(String)
            case reserved(ReservedPrefix)
            case refused(StoreError)
        }

        package let line: Int
        package let cause: Cause
        /// The lines from `line` to this one may have been written. Nil if none of them was.
        package let uncertainThrough: Int?
    }

    /// The number of keys that were written.
    package private(set) var loaded: Int = 0
    /// The number of keys that were left out because their lease is gone.
    package private(set) var leftOut: Int = 0
    package private(set) var firstLeftOutLine: Int?
    /// The number of records that say that their value may be stale.
    package private(set) var stale: Int = 0

    private let writer: BatchWriter
    private let lease: Int64?
    private var leases: LiveLeases = LiveLeases()
    private var batch: WriteBatch = WriteBatch()
    /// The line of each write in the batch.
    private var lines: [Int] = []
    /// A request may write a key only once.
    private var keys: Set<Bytes> = []

    /// - Parameter lease: replaces the lease of every record; 0 makes all keys permanent.
    package init(writer: BatchWriter, lease: Int64?) { (self.writer, self.lease) = (writer, lease) }

    /// Takes the next line, and writes the waiting ones if their batch is full.
    package mutating func add(_ text: Bytes, line: Int) async throws(Failure) {
        guard !text.isEmpty else { return }
        let record: KeyRecord
        do throws(KeyRecord.Malformed) { record = try KeyRecord(line: text) } catch {
            throw try await stop(at: line, .malformed(error.reason))
        }
        do throws(ReservedPrefix) { try ReservedPrefix.refuse(within: record.key) } catch {
            throw try await stop(at: line, .reserved(error))
        }
        if lease == nil, record.lease != 0 {
            do throws(StoreError) { try await leases.fetch(from: writer.store) } catch {
                throw try await stop(at: line, .refused(error))
            }
            guard leases.ids.contains(record.lease) else { return leaveOut(line) }
        }
        let write = KeyWrite(
            key: record.key, value: record.value, lease: lease ?? record.lease,
            expectedRevision: nil)
        if !batch.hasRoom(for: write, within: writer.limits) || !keys.insert(write.key).inserted {
            try await flush()
            keys.insert(write.key)
        }
        batch.append(write)
        lines.append(line)
        if record.mayBeStale { stale += 1 }
    }

    /// Writes the lines that wait. Call it at the end of the input.
    package mutating func flush() async throws(Failure) {
        let (writes, numbers): ([KeyWrite], [Int]) = (batch.writes, lines)
        (batch, lines, keys) = (WriteBatch(), [], [])
        if !writes.isEmpty { try await send(writes[...], lines: numbers) }
    }

    /// Writes the lines before a bad one, and returns the error for it.
    package mutating func stop(at line: Int, _ cause: Failure.Cause) async throws(Failure)
        -> Failure
    {
        try await flush()
        return Failure(line: line, cause: cause, uncertainThrough: nil)
    }

    private mutating func leaveOut(_ line: Int) {
        leftOut += 1
        firstLeftOutLine = min(line, firstLeftOutLine ?? line)
    }

    /// A refused batch is sent again in halves. That suits a server with lower limits than the
    /// defaults, and otherwise finds the line that the server refuses.
    private mutating func send(_ writes: ArraySlice<KeyWrite>, lines: [Int]) async throws(Failure) {
        let refusal: StoreError
        do throws(StoreError) {
            _ = try await writer.write(Array(writes))
            loaded += writes.count
            return
        } catch {
            refusal = error
        }
        let first: Int = lines[writes.startIndex]
        if writes.count > 1, refusal.code != .unavailable, !refusal.leavesOutcomeOpen {
            let middle: Int = writes.startIndex + writes.count / 2
            try await send(writes[..<middle], lines: lines)
            try await send(writes[middle...], lines: lines)
        } else if refusal == .leaseNotFound, lease == nil {
            leaveOut(first)
        } else {
            throw Failure(
                line: first, cause: .refused(refusal),
                uncertainThrough: refusal.leavesOutcomeOpen ? lines[writes.endIndex - 1] : nil)
        }
    }
}
