import Documents
import Objects

/// An object as its scale subresource shows it.
struct ScaleTarget {
    let object: Object

    init?(_ object: Object) {
        guard object.kind.hasSubresource(.scale) else { return nil }
        self.object = object
    }

    var replicas: Int64 { min(max(0, object.spec.count("replicas")), Int64(Int32.max)) }

    /// Nil if the object does not say which pods are its own.
    var selector: LabelSelector? {
        let found: LabelSelector? = try? LabelSelector(object: object.workloadSelector)
        return found?.requirements.isEmpty == false ? found : nil
    }

    func scaled(to replicas: Int64) -> JSON {
        var json: JSON = object.json
        json.set(.integer(replicas), at: "spec", "replicas")
        return json
    }
}
