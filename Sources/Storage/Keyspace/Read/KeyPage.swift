import Basics

/// The next keys of a scan, for a change that outlives the view. Long keys are held by their names.
struct KeyPage {
    /// The name of a long key, whose beginning it shares with the others of its group.
    struct LongName: Comparable {
        fileprivate let bucket: Bytes
        fileprivate let hash: (UInt64, UInt64)

        fileprivate var bytes: Bytes {
            var writer = ByteWriter(reserving: KeyName.bytesMax)
            writer.write(bucket)
            for word in [hash.0, hash.1] { writer.writeBigEndian(word) }
            return writer.bytes
        }

        static func == (left: LongName, right: LongName) -> Bool {
            left.hash == right.hash && left.bucket == right.bucket
        }

        static func < (left: LongName, right: LongName) -> Bool {
            left.bucket == right.bucket
                ? left.hash < right.hash : isOrderedBefore(left.bucket, right.bucket)
        }
    }

    enum Key {
        case whole(Bytes)
        case long(LongName)
    }

    private(set) var items: [(key: Key, entry: IndexEntry)] = []
    /// What is left for further pages.
    private(set) var rest: KeyRange?
    private let range: KeyRange
    private let keysMax: Int
    /// Within a group of long keys a page goes on, because each one takes a pass over the group.
    /// The last key of the pass begins the next page.
    private let groupKeysMax: Int

    init(of range: KeyRange, in view: StateView) {
        (self.range, keysMax, groupKeysMax) = (range, view.keysPerPage, view.longKeysPerPass - 1)
    }

    /// False once the page is full, and has not taken the key.
    mutating func add(_ found: FoundKey, _ entry: IndexEntry) -> Bool {
        let key: Key
        var limit: Int = keysMax
        if case .long(let mapped) = unsafe found {
            var bucket: Bytes = unsafe Bytes(mapped.name.prefix(KeyName.bucketBytes))
            if case .long(let last)? = items.last?.key, last.bucket == bucket {
                (bucket, limit) = (last.bucket, groupKeysMax)
            }
            func word(_ offset: Int) -> UInt64 {
                unsafe mapped.name.loadUnaligned(
                    fromByteOffset: KeyName.bucketBytes + offset, as: UInt64.self
                ).bigEndian
            }
            key = .long(LongName(bucket: bucket, hash: (word(0), word(8))))
        } else {
            key = unsafe .whole(found.bytes)
        }
        guard items.count < limit else {
            rest = unsafe KeyRange(start: found.bytes, end: range.end)
            return false
        }
        items.append((key, entry))
        return true
    }
}

extension StateView {
    func key(_ held: KeyPage.Key) throws(KeyspaceError) -> Bytes {
        switch held {
        case .whole(let key): key
        case .long(let name):
            unsafe try withRaw(name.bytes) { raw throws(KeyspaceError) in
                unsafe try key(ofName: raw)
            }
        }
    }
}
