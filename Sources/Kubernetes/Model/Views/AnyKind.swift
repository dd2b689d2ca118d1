package import Documents

/// The fields that all kinds have in common, for code that handles several kinds alike.
package struct AnyKind: DocumentView {
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package var apiVersion: String { json.value("apiVersion") }
    package var kind: String { json.value("kind") }
    package var metadata: MetaV1.ObjectMeta { json.value("metadata") }
    package var spec: JSON? { json["spec"] }
    package var status: JSON? { json["status"] }
}

// Indexes and comparisons read these for every object, so they must not build a dictionary.
extension MetaV1.ObjectMeta {
    package var storedLabels: JSON? { json["labels"] }
}

extension MetaV1.LabelSelector {
    package var storedMatchLabels: JSON? { json["matchLabels"] }
}
