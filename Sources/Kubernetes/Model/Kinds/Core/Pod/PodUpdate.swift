import Documents
import Objects
import PodRules

/// What may change in a stored pod, by subresource.
enum PodUpdate {
    private static let mirrorAnnotation: String = "kubernetes.io/config.mirror"
    private static let resizable: [String] = ["resources", "resizePolicy"]

    static func prepare(_ pod: inout JSON, _ update: KindRules.Update) {
        var result: JSON = update.old
        switch update.subresource {
        case .status:
            pod.set(
                update.old.path("metadata", "ownerReferences"), at: "metadata", "ownerReferences")
            if pod.path("status", "qosClass") == nil {
                pod.set(update.old.path("status", "qosClass"), at: "status", "qosClass")
            }
            return
        case .ephemeralContainers:
            result.set(pod.path("spec", "ephemeralContainers"), at: "spec", "ephemeralContainers")
        case .resize:
            let new: JSON = pod["spec"] ?? [:]
            result.update("spec") { spec in
                spec["resources"] = new["resources"]
                copy(["name"] + resizable, from: new, toContainersOf: &spec)
                for list in ["containers", "initContainers"]
                where spec.items(at: list).count != new.items(at: list).count {
                    spec[list] = new[list]
                }
            }
        default: return
        }
        result.set(pod.path("metadata", "managedFields"), at: "metadata", "managedFields")
        pod = result
    }

    /// Copies fields between the containers at the same positions of two pod specs.
    static func copy(_ keys: [String], from source: JSON, toContainersOf spec: inout JSON) {
        for list in ["containers", "initContainers"] {
            var others: IndexingIterator<[JSON]> = source.items(at: list).makeIterator()
            spec.updateEach(list) { container in
                guard let other: JSON = others.next() else { return }
                for key in keys { container[key] = other[key] }
            }
        }
    }

    static func validate(_ pod: Field, _ update: KindRules.Update) {
        let spec: Field = pod["spec"]
        let old: JSON = update.old["spec"] ?? [:]
        validateFixedAnnotations(pod, old: update.old)
        guard spec.json != old else { return }
        if update.subresource != .none,
            update.old.path("metadata", "annotations", mirrorAnnotation) != nil
        {
            return spec.forbidden("static pods cannot be resized or get ephemeral containers")
        }
        switch update.subresource {
        case .ephemeralContainers:
            let containers: Field = spec["ephemeralContainers"]
            if !Set(containers.json.elements).isSuperset(of: old.items(at: "ephemeralContainers")) {
                containers.forbidden("existing ephemeral containers cannot be changed or removed")
            }
        case .resize:
            if old.path("os", "name") == "windows" {
                return spec.forbidden("windows pods cannot be resized")
            }
            if QOSClass.of(pod.json) != QOSClass.of(update.old) {
                spec.holding(text: QOSClass.of(pod.json)).invalid(
                    "Pod QOS Class may not change as a result of resizing")
            }
            validateResize(spec, old: old)
        default: validateSpec(spec, old: old)
        }
    }

    /// Admission has judged the pod by these.
    private static func validateFixedAnnotations(_ pod: Field, old: JSON) {
        let annotations: Field = pod["metadata"]["annotations"]
        let before: Field = annotations.holding(old.path("metadata", "annotations") ?? .null)
        guard annotations.json != before.json else { return }
        for key in Set(annotations.keys + before.keys).sorted()
        where key == mirrorAnnotation || key.hasPrefix(ProfileAnnotations.appArmor) {
            if annotations[key].json != before[key].json {
                annotations[key: key].forbidden("may not be added, changed or removed")
            }
        }
    }

    private static func validateResize(_ spec: Field, old: JSON) {
        var pairs: [(Field, JSON)] = [(spec, old)]
        let before: Int = spec.errorCount
        for list in ["containers", "initContainers"] {
            let stored: [JSON] = old.items(at: list)
            guard spec[list].count == stored.count else {
                return spec[list].forbidden("\(list) may not be added or removed on resize")
            }
            for (container, earlier) in zip(spec[list].items, stored) {
                if container["name"].differs(from: earlier["name"]) {
                    container["name"].forbidden("\(list) may not be renamed or reordered on resize")
                }
                pairs.append((container, earlier))
            }
        }
        guard spec.errorCount == before else { return }
        for (holder, before) in pairs {
            var changesOthers: Bool = holder["resources"]["claims"].differs(
                from: before.path("resources", "claims"))
            for list in ["requests", "limits"] {
                let amounts: Field = holder["resources"][list]
                let stored: Field = amounts.holding(before.path("resources", list) ?? [:])
                if stored.keys.contains(where: { !amounts[$0].exists }) {
                    amounts.forbidden("resource \(list) cannot be removed")
                }
                for name in amounts.keys
                where name != "cpu" && name != "memory"
                    && amounts[name].quantity != stored[name].quantity
                { changesOthers = true }
            }
            if changesOthers { spec.forbidden("only cpu and memory resources are mutable") }
        }
        for (container, before) in zip(
            spec["initContainers"].items, old.items(at: "initContainers"))
        where container.json != before && container["restartPolicy"].text != "Always" {
            let policies: [JSON] = container.json.items(at: "resizePolicy")
            if policies.contains(where: { $0["restartPolicy"] == "RestartContainer" }) {
                container.forbidden("an init container cannot be restarted for a resize")
            }
        }
    }

    private static func validateSpec(_ spec: Field, old: JSON) {
        for list in ["containers", "initContainers"]
        where spec[list].count != old.items(at: list).count {
            return spec[list].forbidden("pod updates may not add or remove containers")
        }
        let deadline: Field = spec["activeDeadlineSeconds"]
        if let before: Int64 = old["activeDeadlineSeconds"]?.intValue,
            !deadline.exists || deadline.number > before
        {
            deadline.invalid("can only be lowered from \(before)")
        }
        let tolerations: Set<JSON> = Set(
            spec["tolerations"].json.elements.map { $0.removing(["tolerationSeconds"]) })
        if !old.items(at: "tolerations").allSatisfy({
            tolerations.contains($0.removing(["tolerationSeconds"]))
        }) {
            spec["tolerations"].forbidden(
                "existing tolerations can change only in tolerationSeconds")
        }
        let gates: Set<JSON> = Set(old.items(at: "schedulingGates"))
        for gate in spec["schedulingGates"].items where !gates.contains(gate.json) {
            gate["name"].forbidden("scheduling gates can only be removed")
        }

        var mutable: [String] = ["activeDeadlineSeconds", "tolerations", "schedulingGates"]
        if !gates.isEmpty {
            validateNarrowedPlacement(spec, old: old)
            mutable.append("nodeSelector")
            if hasSamePodAffinity(spec.json, old) { mutable.append("affinity") }
        }
        var masked: JSON = spec.json.removing(mutable)
        copy(["image"], from: old, toContainersOf: &masked)
        if masked != old.removing(mutable) {
            spec.forbidden(
                "pod updates may not change fields other than `spec.containers[*].image`,"
                    + "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,"
                    + "`spec.tolerations` (only additions to existing tolerations),"
                    + "`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was "
                    + "previously negative)")
        }
    }

    static func hasSamePodAffinity(_ spec: JSON, _ old: JSON) -> Bool {
        ["podAffinity", "podAntiAffinity"].allSatisfy {
            spec.path("affinity", $0) == old.path("affinity", $0)
        }
    }

    /// A gated pod may gain node constraints but not lose any.
    private static func validateNarrowedPlacement(_ spec: Field, old: JSON) {
        let selector: Field = spec["nodeSelector"]
        if (old["nodeSelector"]?.objectValue ?? JSONObject()).contains(where: {
            selector[$0.key].json != $0.value
        }) {
            selector.invalid("entries can only be added")
        }
        let before: [JSON] = old.items(
            at: "affinity", "nodeAffinity", Field.requiredTerms, "nodeSelectorTerms")
        let terms: Field = spec["affinity"]["nodeAffinity"][Field.requiredTerms][
            "nodeSelectorTerms"]
        guard before.isEmpty || before.count == terms.count else {
            return terms.invalid("terms cannot be added or removed")
        }
        for (term, stored) in zip(terms.items, before) {
            let keepsAll: Bool = ["matchExpressions", "matchFields"].allSatisfy {
                term[$0].json.elements.starts(with: stored.items(at: $0))
            }
            if !keepsAll { term.invalid("requirements can only be appended") }
        }
    }

    private static func validateClaimStatuses(_ pod: Field) {
        guard let statuses: Field = pod["status"]["resourceClaimStatuses"].present else { return }
        let claims: Set<String> = Set(pod["spec"]["resourceClaims"].items.map { $0["name"].text })
        var seen = SeenValues()
        for status in statuses.items {
            if !claims.contains(status["name"].text) {
                status["name"].invalid("must be the name of an entry in spec.resourceClaims")
            }
            status["name"].unique(in: &seen)
            status["resourceClaimName"].present?.check(NameRules.dnsSubdomain)
        }
    }

    static func validateStatus(_ pod: Field, _ update: KindRules.Update) {
        validateFixedAnnotations(pod, old: update.old)
        pod["metadata"]["annotations"].checkPodAnnotations(pod["spec"])
        let status: Field = pod["status"]
        status["qosClass"].immutable(update.old.path("status", "qosClass"))
        let nominated: Field = status["nominatedNodeName"]
        if !nominated.isEmpty, !pod["spec"]["nodeName"].isEmpty,
            nominated.differs(from: update.old.path("status", "nominatedNodeName"))
        {
            nominated.forbidden("the pod is already bound to a node")
        }
        validateClaimStatuses(pod)
        status.notNegative("observedGeneration")
        status["nominatedNodeName"].optional(NameRules.dnsSubdomain)
        for condition in status["conditions"].items {
            condition["Type"].holding(condition["type"].json).check(NameRules.qualifiedName)
            condition.notNegative("observedGeneration")
        }
        for list in status.members(["podIPs", "hostIPs"]) {
            for item in list.items { item.holding(item["ip"].json).check(TextRules.ipAddress) }
            list.checkOnePerFamily(list.items.map { $0["ip"].text })
        }
    }
}

extension ValidatedField {
    /// Addresses or ranges of a dual-stack field.
    func checkOnePerFamily(_ addresses: [String]) {
        if addresses.count > 1, Set(addresses.map { $0.contains(":") }).count < addresses.count {
            invalid("may have only one entry for each IP family")
        }
    }
}
