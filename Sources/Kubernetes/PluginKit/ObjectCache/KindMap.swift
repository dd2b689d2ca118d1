import Objects

/// The cached kinds. Built-in ones, which every API request looks up, are found without hashing.
struct KindMap: Sendable {
    private(set) var all: [ResourceKind: CachedKind] = [:]
    private var builtIn: [CachedKind?] = []

    var isEmpty: Bool { all.isEmpty }
    var keys: Dictionary<ResourceKind, CachedKind>.Keys { all.keys }
    var values: Dictionary<ResourceKind, CachedKind>.Values { all.values }

    subscript(kind: ResourceKind) -> CachedKind? {
        get {
            guard let index: Int = kind.builtInIndex else { return all[kind] }
            return index < builtIn.count ? builtIn[index] : nil
        }
        set {
            all[kind] = newValue
            guard let index: Int = kind.builtInIndex else { return }
            while builtIn.count <= index { builtIn.append(nil) }
            builtIn[index] = newValue
        }
    }
}
