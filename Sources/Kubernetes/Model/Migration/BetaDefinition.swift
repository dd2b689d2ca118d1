package import Documents

/// kube-apiserver stores CustomResourceDefinitions as `v1beta1`, which it no longer serves.
package enum BetaDefinition {
    package static let apiVersion: String = "apiextensions.k8s.io/v1beta1"

    /// The definition in `v1`, where each version has what the beta shares between them.
    package static func converted(_ beta: JSON) -> JSON {
        var json: JSON = beta
        json["apiVersion"] = "apiextensions.k8s.io/v1"
        var spec: JSON = beta["spec"] ?? [:]
        if spec["versions"]?.elements.isEmpty ?? true, let name = spec["version"] {
            spec["versions"] = [["name": name, "served": true, "storage": true]]
        }
        for (shared, own) in [
            ("validation", "schema"), ("subresources", "subresources"),
            ("additionalPrinterColumns", "additionalPrinterColumns"),
            ("selectableFields", "selectableFields"),
        ] {
            guard let value: JSON = spec[shared] else { continue }
            spec[shared] = nil
            spec.updateEach("versions") { $0[own] = $0[own] ?? value }
        }
        let keepsUnknown: Bool = spec["preserveUnknownFields"] == true
        spec.updateEach("versions") { version in
            version.updateEach("additionalPrinterColumns") { column in
                column["jsonPath"] = column["JSONPath"]
                column["JSONPath"] = nil
            }
            guard keepsUnknown else { return }
            version.set("object", at: "schema", "openAPIV3Schema", "type")
            version.set(
                true, at: "schema", "openAPIV3Schema", "x-kubernetes-preserve-unknown-fields")
        }
        spec["version"] = nil
        spec["preserveUnknownFields"] = nil
        for (old, new) in [
            ("webhookClientConfig", "clientConfig"),
            ("conversionReviewVersions", "conversionReviewVersions"),
        ] {
            guard let value: JSON = spec.path("conversion", old) else { continue }
            spec.set(nil, at: "conversion", old)
            if spec.path("conversion", "strategy") == "Webhook" {
                spec.set(value, at: "conversion", "webhook", new)
            }
        }
        json["spec"] = spec
        return json
    }
}
