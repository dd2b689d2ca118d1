import Basics
import Store

/// The keys and values of the Kubernetes load, and what the answers about them must say.
struct ObjectSet {
    /// What is read of one of etcd's `KeyValue` messages.
    struct Stored {
        var number: Int = 0
        var revision: Int64 = 0
        var version: UInt64 = 0
    }

    static let resources: Int = 4
    static let valueBytesMin: Int = 128
    /// A list covers one resource in one namespace, so its cost does not grow with the store.
    private static let objectsPerNamespace: Int = 2000
    private static let digits: Int = 9

    let count: Int
    let valueBytes: Int
    let values: any ObjectValues

    /// How many lists it takes to read every object.
    var lists: Int { Self.resources * ((count - 1) / Self.objectsPerNamespace + 1) }

    /// Each size has its own keys, so that loads of several sizes can share a store.
    func prefix(of resource: Int) -> Bytes {
        Bytes("/registry/size-\(valueBytes)-resource-\(resource)/".utf8)
    }

    func prefix(ofList list: Int) -> Bytes {
        prefix(of: list % Self.resources, namespace: list % lists / Self.resources)
    }

    func key(_ number: Int) -> Bytes {
        prefix(of: number % Self.resources, namespace: number / Self.objectsPerNamespace)
            + Workload.key(number).suffix(Self.digits)
    }

    /// Throws unless the value belongs to the message's key and version.
    func read(_ keyValue: WireFields) throws(WatchFault) -> Stored {
        var fields: WireFields = keyValue
        var stored = Stored()
        var value = WireFields.Field(number: 5)
        while let field = try fields.next() {
            switch field.number {
            case 1: stored.number = try fields.number(ending: field, digits: Self.digits)
            case 3: stored.revision = Int64(clamping: field.value)
            case 4: stored.version = field.value
            case 5: value = field
            default: break
            }
        }
        guard values.isValue(value, of: fields, number: stored.number, version: stored.version)
        else { throw WatchFault(text: "object \(stored.number) has the wrong value") }
        return stored
    }

    private func prefix(of resource: Int, namespace: Int) -> Bytes {
        prefix(of: resource) + (namespace == 0 ? "default/" : "team-\(namespace)/").utf8
    }
}
