import Basics
import LMDB

/// A cursor whose errors are the keyspace's, and whose searches end where they have to: LMDB
/// believes the keys of a tree's inner pages, and a damaged one leads it astray.
@unsafe package struct TableCursor: ~Copyable {
    private var cursor: LayeredCursor
    private let pulse: Unmanaged<Pulse>?

    init(cursor: consuming LayeredCursor, pulse: Unmanaged<Pulse>?) {
        unsafe self.cursor = cursor
        unsafe self.pulse = pulse
    }

    mutating func first() throws(KeyspaceError) -> Cursor.Entry? {
        do { return unsafe try cursor.first() } catch { throw KeyspaceError(error) }
    }

    mutating func last() throws(KeyspaceError) -> Cursor.Entry? {
        do { return unsafe try cursor.last() } catch { throw KeyspaceError(error) }
    }

    mutating func next() throws(KeyspaceError) -> Cursor.Entry? {
        unsafe pulse?.takeUnretainedValue().step()
        do { return unsafe try cursor.next() } catch { throw KeyspaceError(error) }
    }

    /// The next entry, which has to be above `key`, where the cursor stands.
    mutating func next(after key: UnsafeRawBufferPointer) throws(KeyspaceError) -> Cursor.Entry? {
        let found = unsafe try next()
        if let found = unsafe found, unsafe !sortsBefore(key, found.key) {
            throw unsafe KeyspaceError(astrayAt: key)
        }
        return unsafe found
    }

    mutating func find(_ key: UnsafeRawBufferPointer) throws(KeyspaceError)
        -> UnsafeRawBufferPointer?
    {
        do { return unsafe try cursor.find(key)?.value } catch { throw KeyspaceError(error) }
    }

    /// - Parameter prefix: as in `LayeredCursor.seek`.
    mutating func seek(
        atLeast key: UnsafeRawBufferPointer, changesWithin prefix: UnsafeRawBufferPointer? = nil
    ) throws(KeyspaceError) -> Cursor.Entry? {
        let found: Cursor.Entry?
        do throws(LMDBError) {
            unsafe found = try cursor.seek(atLeast: key, changesWithin: prefix)
        } catch {
            throw KeyspaceError(error)
        }
        if let found = unsafe found, unsafe sortsBefore(found.key, key) {
            throw unsafe KeyspaceError(astrayAt: key)
        }
        return unsafe found
    }

    /// The last entry below `key`, and the first that is not. The next call must be a search.
    ///
    /// - Parameter prefix: Outside of it, the neighbours are those in the file, whatever the buffer
    ///   has made of them. They are the ones beside which a misled search ends.
    mutating func neighbours(
        of key: UnsafeRawBufferPointer, changesWithin prefix: UnsafeRawBufferPointer? = nil
    ) throws(KeyspaceError) -> (below: Cursor.Entry?, above: Cursor.Entry?) {
        let above = unsafe try seek(atLeast: key, changesWithin: prefix)
        let below: Cursor.Entry?
        do throws(LMDBError) {
            unsafe below = try cursor.seek(below: key, changesWithin: prefix)
        } catch {
            throw KeyspaceError(error)
        }
        if let below = unsafe below, unsafe !sortsBefore(below.key, key) {
            throw unsafe KeyspaceError(astrayAt: key)
        }
        return unsafe (below, above)
    }
}

extension KeyspaceError {
    /// A search for a key of a table, or a step from it, ended where it cannot.
    fileprivate init(astrayAt key: UnsafeRawBufferPointer) {
        let key = unsafe Bytes(key)
        self.init(.corrupt, "table key \(key.readable): a damaged page leads astray from it")
    }
}
