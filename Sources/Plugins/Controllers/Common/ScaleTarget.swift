import Documents
import Kinds
import Objects

/// An object as its scale subresource shows it.
struct ScaleTarget {
    let object: Object
    private let paths: ScalePaths

    init?(_ object: Object) {
        let kind: ResourceKind = object.latestKind
        guard kind.hasSubresource(.scale) else { return nil }
        self.object = object
        paths = kind.rules.scale
    }

    var replicas: Int64 {
        min(max(0, object.json[path: paths.specReplicas]?.intValue ?? 0), Int64(Int32.max))
    }

    /// The replicas in the status.
    var observedReplicas: Int64 { max(0, object.json[path: paths.statusReplicas]?.intValue ?? 0) }

    /// Nil if the object does not say which pods are its own.
    var selector: LabelSelector? {
        let text: String = paths.selectorText.flatMap { object.json[path: $0]?.stringValue } ?? ""
        let found: LabelSelector? =
            try? object.kind.custom == nil
            ? LabelSelector(object: object.workloadSelector) : LabelSelector(parsing: text)
        return found?.requirements.isEmpty == false ? found : nil
    }

    func scaled(to replicas: Int64) -> JSON {
        var json: JSON = object.json
        json[path: paths.specReplicas] = .integer(replicas)
        return json
    }
}
