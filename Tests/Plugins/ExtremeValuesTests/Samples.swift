import Basics
import Documents
import Host
import Kinds
import Objects

enum Samples {
    /// The project's manifests, which include every stored kind.
    static let manifests: [Object] = {
        let root = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(4)
        let folder = (root + ["tools/comparisons/manifests"]).joined(separator: "/")
        do {
            return try Files.entries(folder).flatMap {
                parse(String(decoding: try Files.read("\(folder)/\($0)"), as: UTF8.self))
            }
        } catch {
            fatalError("cannot read the manifests: \(error)")
        }
    }()

    /// What the manifests need in order to be admitted and scheduled.
    static let cluster: [Object] = parse(
        """
        {apiVersion: v1, kind: Namespace, metadata: {name: default}}
        ---
        {apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}
        ---
        {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 9}
        ---
        {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: sandbox}, handler: h}
        ---
        \(node("node-9"))
        ---
        \(node("node-8"))
        """)

    /// Created after the object under test, so that it is subject to it.
    static let bystander: Object = parse(
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: bystander, labels: {app: web}}
        spec:
          priorityClassName: high
          runtimeClassName: sandbox
          tolerations: [{key: repair, operator: Exists, effect: NoSchedule}]
          containers: [{name: main, image: web, resources: {limits: {cpu: "1", memory: 1Gi}}}]
        """)[0]

    private static func node(_ name: String) -> String {
        """
        apiVersion: v1
        kind: Node
        metadata: {name: \(name), labels: {zone: a, disk: ssd, sandbox: present}}
        status:
          capacity: {cpu: "8", memory: 7Ei, pods: "20", example.com/gpu: "4", hugepages-2Mi: 1Gi}
          conditions: [{type: Ready, status: "True"}]
        """
    }

    private static func parse(_ text: String) -> [Object] {
        text.split(separator: "\n---\n").compactMap { document in
            guard var json = try? YAML.parse(Bytes(document.utf8)),
                let kind = Kinds.find(
                    apiVersion: json["apiVersion"]?.stringValue ?? "",
                    kind: json["kind"]?.stringValue ?? "")
            else { return nil }
            if kind.isNamespaced { json.set("default", at: "metadata", "namespace") }
            json.set(nil, at: "spec", "schedulingGates")
            if kind == .node {
                json.set([["type": "Ready", "status": "True"]], at: "status", "conditions")
            }
            return Object(kind: kind, json: json)
        }
    }
}
