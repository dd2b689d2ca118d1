package import Basics
import Kinds
package import Objects

/// Where an object is or was.
package struct ObjectName: Sendable, Hashable, CustomStringConvertible {
    package let kind: ResourceKind
    package let namespace: String
    package let name: String

    package init(_ kind: ResourceKind, namespace: String, name: String) {
        self.kind = kind.storageKind
        self.namespace = kind.isNamespaced ? namespace : ""
        self.name = name
    }

    package init(_ object: Object) {
        self.init(object.kind, namespace: object.namespace, name: object.name)
    }

    package init?(key: Bytes) {
        guard let place = ResourceKind.parse(key: key) else { return nil }
        self.init(place.kind, namespace: place.namespace, name: place.name)
    }

    /// Nil if the owner's kind is not served.
    package init?(_ owner: OwnerReference, of dependent: Object) {
        guard let kind = Kinds.find(apiVersion: owner.apiVersion, kind: owner.kind) else {
            return nil
        }
        self.init(kind, namespace: dependent.namespace, name: owner.name)
    }

    package var key: Bytes { kind.key(namespace: namespace, name: name) }
    /// The namespace that it is in, or that it is.
    package var home: String { kind == .namespace ? name : namespace }
    package var description: String { "\(kind.qualifiedKind.lowercased())/\(name)" }
}
