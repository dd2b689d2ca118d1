import Documents

extension ValidatedField {
    private static let annotationBytesMax: Int = 256 * 1024

    func checkMetadata(of kind: ResourceKind) {
        let base: String = self["generateName"].text
        if !base.isEmpty {
            // A suffix will follow the dash.
            let completed: String = base.hasSuffix("-") ? String(base.dropLast()) + "a" : base
            self["generateName"].check { _ in kind.rules.name(completed) }
        }
        let name: ValidatedField = self["name"]
        if name.isEmpty {
            name.required("name or generateName is required")
        } else {
            name.check { text in
                let problems: [String] = kind.rules.name(text)
                return problems.isEmpty ? NameRules.pathSegment(text) : problems
            }
        }
        if kind.isNamespaced { self["namespace"].require(NameRules.dnsLabel) }
        self["labels"].checkLabels()
        self["annotations"].checkAnnotations()
        self["ownerReferences"].checkOwners()
        let finalizers: ValidatedField = self["finalizers"]
        guard finalizers.exists else { return }
        for finalizer in finalizers.items {
            finalizers.holding(finalizer.json).check(NameRules.qualifiedName)
            if kind.rules.requiresQualifiedFinalizers { finalizer.checkFinalizerPrefix() }
        }
        let names: [JSON] = finalizers.json.elements
        if names.contains("orphan"), names.contains("foregroundDeletion") {
            finalizers.invalid("orphan and foregroundDeletion exclude each other")
        }
    }

    /// Checks an object that a custom resource's schema marks as an embedded resource.
    public func checkEmbeddedResource() {
        self["apiVersion"].require {
            $0.count(where: { $0 == "/" }) > 1 ? ["must be a version or group/version"] : []
        }
        self["kind"].require { NameRules.dns1035Label($0.lowercased()) }
        let metadata: ValidatedField = self["metadata"]
        if metadata["name"].exists { metadata["name"].check(NameRules.pathSegment) }
        if metadata["namespace"].exists { metadata["namespace"].check(NameRules.dnsLabel) }
        metadata["labels"].checkLabels()
        metadata["annotations"].checkAnnotations()
        metadata["ownerReferences"].checkOwners()
    }

    public func checkFinalizerPrefix() {
        if !text.contains("/"), !["kubernetes", "orphan", "foregroundDeletion"].contains(text) {
            invalid("name is neither a standard finalizer name nor is it fully qualified")
        }
    }

    public func checkLabels() {
        for label in json.objectValue ?? JSONObject() {
            holding(text: label.key).check(NameRules.qualifiedName)
            holding(label.value).check(NameRules.labelValue)
        }
    }

    public func checkAnnotations() {
        var total: Int = 0
        for annotation in json.objectValue ?? JSONObject() {
            if !NameSyntax.isQualifiedName(annotation.key) {
                holding(text: annotation.key).check { NameRules.qualifiedName($0.lowercased()) }
            }
            total += annotation.key.utf8.count + (annotation.value.stringValue ?? "").utf8.count
        }
        if total > Self.annotationBytesMax { tooLong(Self.annotationBytesMax) }
    }

    private func checkOwners() {
        var controllers: [String] = []
        for owner in items {
            for key in ["apiVersion", "kind", "name", "uid"] where owner[key].isEmpty {
                self[key].holding("").invalid("must not be empty")
            }
            if owner["controller"].isTrue { controllers.append(owner["name"].text) }
        }
        if controllers.count > 1 {
            invalid(
                "Only one reference can have Controller set to true. Found \"true\" in "
                    + "references for \(controllers[0]) and \(controllers[1])")
        }
    }

    /// An object that is being deleted accepts no new finalizers.
    func checkNewFinalizers(old: JSON) {
        guard old.path("metadata", "deletionTimestamp") != nil else { return }
        let before: Set<JSON> = Set(old.path("metadata", "finalizers")?.elements ?? [])
        let new: [JSON] = self["finalizers"].json.elements.filter { !before.contains($0) }
        if new.isEmpty { return }
        let list: String = new.map(\.description).joined(separator: ", ")
        self["finalizers"].forbidden(
            "no new finalizers can be added if the object is being deleted, found new "
                + "finalizers []string{\(list)}")
    }

    /// A LabelSelector, which may be absent.
    public func checkSelector() {
        guard exists else { return }
        self["matchLabels"].checkLabels()
        for expression in self["matchExpressions"].items {
            let values: ValidatedField = expression["values"]
            switch expression["operator"].text {
            case "In", "NotIn":
                if values.isEmpty {
                    values.required("must be specified when `operator` is 'In' or 'NotIn'")
                }
            case "Exists", "DoesNotExist":
                if !values.isEmpty {
                    values.forbidden(
                        "may not be specified when `operator` is 'Exists' or 'DoesNotExist'")
                }
            default: expression["operator"].invalid("not a valid selector operator")
            }
            expression["key"].check(NameRules.qualifiedName)
            for value in values.items { value.check(NameRules.labelValue) }
        }
    }
}
