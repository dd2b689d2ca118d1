import Basics
import Synchronization

/// The tables of a file with up to two layers on top of them. The topmost that has a key decides.
///
/// It makes no difference whether the file already holds the lower layer. A view keeps neither its
/// transaction nor its layers alive, and the buffers that it returns are valid as long as they are.
@unsafe public struct LayeredView {
    public let file: TransactionView
    let upper: LayerView?
    let lower: LayerView?

    public init(_ file: TransactionView, upper: LayerView? = nil, lower: LayerView? = nil) {
        unsafe self.file = file
        unsafe self.upper = upper
        unsafe self.lower = Mutant.isOn(.committingLayerUnread) ? nil : lower
    }

    public func get(
        _ key: UnsafeRawBufferPointer, in database: Database
    ) throws(LMDBError) -> UnsafeRawBufferPointer? {
        switch unsafe content(of: key, in: database) {
        case .unchanged: unsafe try file.get(key, in: database)
        case .deleted: nil
        case .value(let value): unsafe value
        }
    }

    func content(of key: UnsafeRawBufferPointer, in database: Database) -> LayerNode.Content {
        let newest = unsafe upper?.content(of: key, in: database) ?? .unchanged
        guard case .unchanged = unsafe newest else { return unsafe newest }
        return unsafe lower?.content(of: key, in: database) ?? .unchanged
    }

    public func cursor(_ database: Database) throws(LMDBError) -> LayeredCursor {
        unsafe LayeredCursor(try file.cursor(database), self, database)
    }

    /// The number of a table's entries. It takes a search for each key of the layers.
    public func entries(of database: Database) throws(LMDBError) -> Int {
        guard let top = unsafe upper ?? lower else {
            return unsafe try file.statistics(of: database).entries
        }
        let below = unsafe LayeredView(file, upper: upper == nil ? nil : lower)
        var count: Int = unsafe try below.entries(of: database)
        unsafe try top.forEach(in: database) { key, value throws(LMDBError) in
            if unsafe try below.get(key, in: database) != nil { count -= 1 }
            if unsafe value != nil { count += 1 }
        }
        return count
    }

    /// What a table's pages take in the file, and about what the layers add to that.
    public func bytes(of database: Database) throws(LMDBError) -> Int64 {
        max(0, unsafe try file.bytes(of: database) + Int64(addedBytes(to: database)))
    }

    private func addedBytes(to database: Database) -> Int {
        unsafe (upper?.addedBytes(database).pointee.load(ordering: .relaxed) ?? 0)
            + (lower?.addedBytes(database).pointee.load(ordering: .relaxed) ?? 0)
    }
}
