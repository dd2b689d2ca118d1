public import Documents

/// What admission adds to nearly every pod. These values are valid and lack no defaults, so the
/// rules skip them.
public enum PodAdditions {
    public static let tolerations: [JSON] = [toleration("not-ready"), toleration("unreachable")]

    /// The source of the volume with the ServiceAccount's token.
    public static let tokenProjection: JSON = {
        let token: JSON = ["serviceAccountToken": ["expirationSeconds": 3607, "path": "token"]]
        let item: JSON = ["key": "ca.crt", "path": "ca.crt"]
        let authority: JSON = ["configMap": ["name": "kube-root-ca.crt", "items": [item]]]
        let field: JSON = ["apiVersion": "v1", "fieldPath": "metadata.namespace"]
        let file: JSON = ["path": "namespace", "fieldRef": field]
        let namespace: JSON = ["downwardAPI": ["items": [file]]]
        return ["sources": [token, authority, namespace], "defaultMode": 420]
    }()

    static func isTokenVolume(_ volume: JSON) -> Bool {
        volume["projected"] == tokenProjection && volume.objectValue?.count == 2
            && volume["name"] != nil
    }

    private static func toleration(_ taint: String) -> JSON {
        [
            "key": .string("node.kubernetes.io/" + taint), "operator": "Exists",
            "effect": "NoExecute", "tolerationSeconds": 300,
        ]
    }
}
