import Basics
import Documents
import Kinds
import ObjectCache
public import Objects
public import Pipeline
import Store
import Views

/// Creates the default roles and bindings, and restores what was removed from them.
public enum BootstrapPolicy {
    private static let group = "rbac.authorization.k8s.io"
    private static let autoUpdate = "rbac.authorization.kubernetes.io/autoupdate"
    private static let verbSets: [String: [String]] = [
        "read": ["get", "list", "watch"],
        "edit": ["patch", "update"],
        "write": ["create", "delete", "deletecollection", "patch", "update"],
    ]

    /// Writes what is missing in one commit. Other servers may do the same at the same time.
    public static func install(_ pipeline: WritePipeline, withControllerRoles: Bool)
        async throws(APIError)
    {
        let options: WriteOptions = .apiServer
        let defaults: [Object] =
            objects(bootstrapTable) + (withControllerRoles ? objects(controllerTable) : [])
        for _ in 0...defaults.count {
            let session = AdmissionSession(cache: pipeline.cache, freshness: .current)
            var writes: [AdmittedWrite] = []
            for wanted in defaults {
                let stored: Object? = try await session.object(
                    wanted.kind, namespace: wanted.namespace, name: wanted.name)
                var write: ObjectWrite = .create(wanted)
                if let stored {
                    let json: JSON = restored(stored, to: wanted)
                    if json == stored.json { continue }
                    write = .replace(stored, with: json)
                }
                do {
                    let admitted = try await pipeline.admit(write, options, session, now: .now())
                    if admitted.mutation != nil { writes.append(admitted) }
                } catch {
                    // A quota on roles must not keep the server from starting.
                    if error.code != 403 { throw error }
                }
            }
            if writes.isEmpty { return }
            do {
                let response = try await pipeline.cache.store.commit(session.commit(writes))
                if case .committed = response { return }
            } catch {
                if error.code == .noSpace { return }
                throw APIError(error)
            }
        }
        throw .serviceUnavailable("the default RBAC roles are unreadable or keep changing")
    }

    private static func restored(_ stored: Object, to wanted: Object) -> JSON {
        guard stored.annotation(autoUpdate) != "false",
            RBACV1.RoleBinding(stored).roleRef.json == RBACV1.RoleBinding(wanted).roleRef.json
        else { return stored.json }
        func missing<Item: DocumentView>(_ all: [Item], from present: [Item]) -> [Item] {
            all.filter { item in !present.contains { $0.json == item.json } }
        }
        var object: Object = stored
        if stored.kind == .role || stored.kind == .clusterRole {
            var role = RBACV1.ClusterRole(stored)
            let standard = RBACV1.ClusterRole(wanted)
            for rule in missing(standard.rules, from: role.rules) { role.rules.append(rule) }
            if !role.aggregationRule.exists { role.aggregationRule = standard.aggregationRule }
            object.json = role.json
        } else {
            var binding = RBACV1.RoleBinding(stored)
            for subject in missing(RBACV1.RoleBinding(wanted).subjects, from: binding.subjects) {
                binding.subjects.append(subject)
            }
            object.json = binding.json
        }
        for (key, value) in wanted.labels where stored.label(key) == nil {
            object.setLabel(key, value)
        }
        return object.json
    }

    private static func objects(_ table: String) -> [Object] {
        var roles: [Object] = []
        var bindings: [Object] = []
        for line in table.split(separator: "\n") {
            guard line.hasPrefix(" "), var role = roles.popLast() else {
                let parts: [String] = line.split(separator: "/").map(String.init)
                let kind: ResourceKind = parts.count == 1 ? .clusterRole : .role
                roles.append(object(kind, namespace: parts[0], name: parts[parts.count - 1]))
                continue
            }
            let words: [String] = line.split(separator: " ").map(String.init)
            switch words[0] {
            case "into": role.setLabel("\(group)/aggregate-to-\(words[1])", "true")
            case "aggregate":
                var labels: JSON = [:]
                labels["\(group)/aggregate-to-\(role.name)"] = "true"
                let selector: JSON = ["matchLabels": labels]
                role.json["aggregationRule"] = ["clusterRoleSelectors": [selector]]
            case "bind": bindings.append(binding(of: role, to: words[1], words[2...]))
            default: role.json.update("rules") { $0 = .array($0.elements + [rule(words)]) }
            }
            roles.append(role)
        }
        return roles + bindings
    }

    private static func object(_ kind: ResourceKind, namespace: String, name: String) -> Object {
        var metadata = MetaV1.ObjectMeta()
        metadata.name = name
        if kind.isNamespaced { metadata.namespace = namespace }
        metadata.labels = ["kubernetes.io/bootstrapping": "rbac-defaults"]
        metadata.annotations = [autoUpdate: "true"]
        return Object(kind: kind, json: ["metadata": metadata.json])
    }

    private static func binding(
        of role: Object, to kind: String, _ names: ArraySlice<String>
    ) -> Object {
        func reference(_ kind: String, _ name: String) -> JSON {
            if kind == "ServiceAccount" {
                return ["kind": .string(kind), "name": .string(name), "namespace": "kube-system"]
            }
            return ["apiGroup": .string(group), "kind": .string(kind), "name": .string(name)]
        }
        var binding: Object =
            role.kind == .role
            ? object(.roleBinding, namespace: role.namespace, name: "system::" + role.name)
            : object(.clusterRoleBinding, namespace: "", name: role.name)
        binding.json["subjects"] = .array(names.map { reference(kind, $0) })
        binding.json["roleRef"] = reference(role.kind.kind, role.name)
        return binding
    }

    private static func rule(_ words: [String]) -> JSON {
        var rule = RBACV1.PolicyRule()
        let verbs: [String] = words[0].split(separator: ",").map(String.init)
        rule.verbs = verbs.flatMap { verbSets[$0] ?? [$0] }.sorted()
        if words[1] == "url" {
            rule.nonResourceURLs = Array(words[2...])
            return rule.json
        }
        rule.apiGroups = words[1].split(separator: ",").map { name -> String in
            name == "core" ? "" : name.hasSuffix(".") ? "\(name)k8s.io" : String(name)
        }
        rule.resources = words[2...].filter { !$0.hasPrefix("=") }
        rule.resourceNames = words[2...].filter { $0.hasPrefix("=") }.map { String($0.dropFirst()) }
        return rule.json
    }
}
