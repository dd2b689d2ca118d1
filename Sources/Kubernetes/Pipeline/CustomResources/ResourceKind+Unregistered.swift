import Basics
import ObjectCache
public import Objects
import Store

extension ResourceKind {
    /// The kind of each version of a definition that the registry does not have, such as a deleted
    /// one. They cannot call a conversion webhook, and their write guard is that the definition is
    /// at `definition.revision`.
    public static func unregistered(_ definition: Object) -> [ResourceKind] {
        let stored = KeyValue(
            key: definition.key, value: definition.encodeStored(), createRevision: 0,
            modRevision: definition.revision, version: 1)
        let source = Definition(
            definition, CachedObject(stored, kind: definition.kind),
            fingerprint: Definition.fingerprint(of: definition), backends: nil,
            refreshRegistry: {})
        return source.kinds(definition)
    }
}
