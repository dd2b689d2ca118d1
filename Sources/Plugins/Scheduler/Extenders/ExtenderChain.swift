import Documents
import Objects

/// What the extenders said about one pod.
struct ExtenderAnswer: Sendable {
    var accepted: Set<String>?
    var rejections: [String: String] = [:]
    var scores: [String: Int] = [:]
    /// UIDs by node.
    var victims: [String: [String]]?
    var boundTo: String?
    var error: String?
    /// Failures that do not stop the pod.
    var warnings: [String] = []

    var filter: Filter? {
        guard let accepted else { return nil }
        return { [rejections] node, cluster in
            let name: String = cluster.nodes[node].name
            if accepted.contains(name) { return nil }
            return .final(rejections[name] ?? "node(s) were not accepted by an extender")
        }
    }
}

/// The extenders that manage a pod, and the messages of the extender protocol.
struct ExtenderChain: Sendable {
    enum Question: Sendable {
        case rank([Object])
        case preempt([String: DefaultPreemption.Candidate], after: ExtenderAnswer?)
        case bind(String)
    }

    /// In the configuration's list.
    let positions: [Int]
    let members: [Extender]

    var isEmpty: Bool { members.isEmpty }
    var ranksNodes: Bool { offers(.filter) || offers(.prioritize) }
    var reviewsVictims: Bool { offers(.preempt) }
    var binds: Bool { offers(.bind) }

    private func offers(_ verb: Extender.Verb) -> Bool {
        members.contains { $0.paths[verb] != nil }
    }

    func ask(_ question: Question, about pod: Object) async -> ExtenderAnswer {
        var answer = ExtenderAnswer()
        switch question {
        case .rank(let nodes): await rank(nodes, pod, &answer)
        case .preempt(let candidates, let earlier):
            answer.accepted = earlier?.accepted
            answer.rejections = earlier?.rejections ?? [:]
            await review(candidates, pod, &answer)
        case .bind(let node):
            let request: JSON = [
                "PodName": .string(pod.name), "PodNamespace": .string(pod.namespace),
                "PodUID": .string(pod.uid), "Node": .string(node),
            ]
            for extender in members where await call(extender, .bind, request, &answer) != nil {
                answer.boundTo = node
            }
        }
        return answer
    }

    private func call(
        _ extender: Extender, _ verb: Extender.Verb, _ request: JSON, _ answer: inout ExtenderAnswer
    ) async -> JSON? {
        guard answer.error == nil, let path: String = extender.paths[verb] else { return nil }
        do {
            return try await extender.post(request, to: path)
        } catch {
            let message = "extender \(extender.url): \(verb): \(error.description.prefix(500))"
            if verb == .prioritize || (extender.isIgnorable && verb != .bind) {
                answer.warnings.append(message)
            } else {
                answer.error = message
            }
            return nil
        }
    }

    private func rank(_ offered: [Object], _ pod: Object, _ answer: inout ExtenderAnswer) async {
        var nodes: [Object] = offered
        func request(_ extender: Extender) -> JSON {
            var json: JSON = ["Pod": pod.wireJSON, "Nodes": .null, "NodeNames": .null]
            if extender.cachesNodes {
                json["NodeNames"] = .array(nodes.map { .string($0.name) })
            } else {
                json["Nodes"] = ["metadata": [:], "items": .array(nodes.map(\.wireJSON))]
            }
            return json
        }
        for extender in members where !nodes.isEmpty {
            guard let reply = await call(extender, .filter, request(extender), &answer) else {
                continue
            }
            let items: [JSON] = reply[anyCase: "Nodes"][anyCase: "items"].elements
            let names: [JSON] =
                reply[anyCase: "NodeNames"].arrayValue
                ?? items.compactMap { $0.path("metadata", "name") }
            let kept: Set<String> = Set(names.compactMap(\.stringValue))
            nodes.removeAll { !kept.contains($0.name) }
            for key in ["FailedNodes", "FailedAndUnresolvableNodes"] {
                for member in reply[anyCase: key].objectValue ?? JSONObject() {
                    answer.rejections[member.key] = member.value.stringValue
                }
            }
        }
        answer.accepted = Set(nodes.map(\.name))
        for extender in members where nodes.count > 1 {
            let reply: JSON? = await call(extender, .prioritize, request(extender), &answer)
            var scores: [String: Int] = [:]
            for entry in reply?.elements ?? [] {
                // Extenders score from 0 to 10 and plugins to 100. Some exceed their range.
                let score = Int(Int16(clamping: entry[anyCase: "Score"].intValue ?? 0))
                scores[entry[anyCase: "Host"].stringValue ?? ""] = score * 10 * extender.weight
            }
            answer.scores.merge(scores, uniquingKeysWith: +)
        }
    }

    private func review(
        _ candidates: [String: DefaultPreemption.Candidate], _ pod: Object,
        _ answer: inout ExtenderAnswer
    ) async {
        var victims: [String: [String]] = candidates.mapValues { $0.victims.map(\.pod.uid) }
        for extender in members where !victims.isEmpty {
            var byNode: JSON = [:]
            for (node, uids) in victims {
                let pods: [JSON] = uids.map { (uid: String) -> JSON in
                    if extender.cachesNodes { return ["UID": .string(uid)] }
                    let known: Object? = candidates[node]?.victims.first { $0.pod.uid == uid }?.pod
                    return known?.wireJSON ?? ["metadata": ["uid": .string(uid)]]
                }
                let violations = Int64(candidates[node]?.violations ?? 0)
                byNode[node] = ["Pods": .array(pods), "NumPDBViolations": .integer(violations)]
            }
            let key: String = extender.cachesNodes ? "NodeNameToMetaVictims" : "NodeNameToVictims"
            let request: JSON = ["Pod": pod.wireJSON, key: byNode]
            guard let reply = await call(extender, .preempt, request, &answer) else { continue }
            for node in victims.keys {
                let pods: JSON? = reply[anyCase: "NodeNameToMetaVictims"][node]?[anyCase: "Pods"]
                victims[node] = pods?.elements.compactMap { $0[anyCase: "UID"].stringValue }
            }
        }
        answer.victims = victims
    }
}

extension JSON {
    /// Extenders spell their keys in any case, which Go's decoder accepts.
    subscript(anyCase key: String) -> JSON {
        objectValue?.first { $0.key.lowercased() == key.lowercased() }?.value ?? .null
    }
}
