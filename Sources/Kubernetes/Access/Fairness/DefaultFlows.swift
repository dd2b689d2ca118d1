import Documents
import Identity
import Kinds
public import Objects

/// The priority levels and FlowSchemas that every cluster has.
public enum DefaultFlows {
    public static var objects: [Object] { levels + schemas }

    private static var levels: [Object] {
        [
            object(.priorityLevelConfiguration, "exempt", ["type": "Exempt", "exempt": [:]]),
            level("catch-all", shares: 5, lendable: 0, queues: 0),
            level("global-default", shares: 20, lendable: 50, queues: 128),
            level("leader-election", shares: 10, lendable: 0, queues: 16, hand: 4),
            level("node-high", shares: 40, lendable: 25, queues: 64),
            level("system", shares: 30, lendable: 33, queues: 64),
            level("workload-high", shares: 40, lendable: 50, queues: 128),
            level("workload-low", shares: 100, lendable: 90, queues: 128),
        ]
    }

    private static var schemas: [Object] {
        let everyone: [JSON] = [
            group(UserInfo.unauthenticatedGroup), group(UserInfo.authenticatedGroup),
        ]
        let nodes: [JSON] = [group(UserInfo.nodesGroup)]
        let manager: JSON = ["kind": "User", "user": ["name": "system:kube-controller-manager"]]
        let scheduler: JSON = ["kind": "User", "user": ["name": "system:kube-scheduler"]]
        let addOns: JSON = [
            "kind": "ServiceAccount", "serviceAccount": ["namespace": "kube-system", "name": "*"],
        ]
        let health: JSON = [
            "verbs": ["get"], "nonResourceURLs": ["/healthz", "/readyz", "/livez"],
        ]
        var leases: JSON = resources("coordination.k8s.io", ["leases"])
        leases["clusterScope"] = nil
        let heartbeats: JSON = [
            "resourceRules": [resources("", ["nodes", "nodes/status"]), leases]
        ]
        leases["verbs"] = ["get", "create", "update"]
        let elections: JSON = ["resourceRules": [leases]]
        let probes: JSON = ["nonResourceRules": [health]]
        return [
            schema(1, "exempt", "exempt", [group(UserInfo.mastersGroup)], by: nil),
            schema(2, "probes", "exempt", everyone, by: nil, only: probes),
            schema(
                100, "system-leader-election", "leader-election", [manager, scheduler, addOns],
                only: elections),
            schema(400, "system-node-high", "node-high", nodes, only: heartbeats),
            schema(500, "system-nodes", "system", nodes),
            schema(800, "kube-controller-manager", "workload-high", [manager], by: "ByNamespace"),
            schema(800, "kube-scheduler", "workload-high", [scheduler], by: "ByNamespace"),
            schema(
                900, "kube-system-service-accounts", "workload-high", [addOns], by: "ByNamespace"),
            schema(9000, "service-accounts", "workload-low", [group("system:serviceaccounts")]),
            schema(9900, "global-default", "global-default", everyone),
            schema(10000, "catch-all", "catch-all", everyone),
        ]
    }

    private static func level(
        _ name: String, shares: JSON, lendable: JSON, queues: JSON, hand: JSON = 6
    ) -> Object {
        var response: JSON = [
            "type": "Queue",
            "queuing": ["queues": queues, "handSize": hand, "queueLengthLimit": 50],
        ]
        if queues == 0 { response = ["type": "Reject"] }
        let limited: JSON = [
            "nominalConcurrencyShares": shares, "limitResponse": response,
            "lendablePercent": lendable,
        ]
        return object(.priorityLevelConfiguration, name, ["type": "Limited", "limited": limited])
    }

    private static func schema(
        _ precedence: JSON, _ name: String, _ level: JSON, _ subjects: [JSON],
        by distinguisher: String? = "ByUser", only: JSON? = nil
    ) -> Object {
        let paths: JSON = ["verbs": ["*"], "nonResourceURLs": ["*"]]
        let everything: JSON = [
            "resourceRules": [resources("*", ["*"])], "nonResourceRules": [paths],
        ]
        var rule: JSON = only ?? everything
        rule["subjects"] = .array(subjects)
        var spec: JSON = [
            "priorityLevelConfiguration": ["name": level], "matchingPrecedence": precedence,
            "rules": [rule],
        ]
        if let distinguisher { spec["distinguisherMethod"] = ["type": .string(distinguisher)] }
        return object(.flowSchema, name, spec)
    }

    private static func resources(_ group: JSON, _ names: JSON) -> JSON {
        [
            "verbs": ["*"], "apiGroups": [group], "resources": names, "clusterScope": true,
            "namespaces": ["*"],
        ]
    }

    private static func group(_ name: String) -> JSON {
        ["kind": "Group", "group": ["name": .string(name)]]
    }

    private static func object(_ kind: ResourceKind, _ name: String, _ spec: JSON) -> Object {
        Object(kind: kind, json: ["metadata": ["name": .string(name)], "spec": spec])
    }
}
