import Basics
import Objects
import Reconciling

/// The questions to extenders that are under way. They run in the background, so a slow extender
/// delays only its own pods. Those take turns, because extenders may keep state between calls.
struct ExtenderCalls: Sendable {
    typealias Outcome = (pod: Object, chain: [Int], answer: ExtenderAnswer)

    var answers: [ObjectReference: ExtenderAnswer] = [:]
    /// The nodes of the pods that an extender is binding.
    var binding: [ObjectReference: String] = [:]
    private let all: [Extender]
    private let inbox: Locked<[Outcome]> = Locked([])
    private var running: [[Int]: Int] = [:]
    private var lines: [[Int]: [ObjectReference]] = [:]
    private var waiting: Set<ObjectReference> = []
    private var asking: Set<ObjectReference> = []

    init(_ extenders: [Extender]) {
        all = extenders
    }

    func chain(for pod: PodNeeds) -> ExtenderChain {
        let positions: [Int] = all.indices.filter { position in
            let managed: [String] = all[position].managedResources
            return managed.isEmpty || managed.contains { pod.footprint.requests.amount($0) > 0 }
        }
        return ExtenderChain(positions: positions, members: positions.map { all[$0] })
    }

    /// Puts the pod in line if its extenders are busy.
    mutating func holdsBack(_ pod: ObjectReference, _ chain: ExtenderChain) -> Bool {
        if asking.contains(pod) { return true }
        guard running[chain.positions] != nil else { return false }
        if waiting.insert(pod).inserted { lines[chain.positions, default: []].append(pod) }
        return true
    }

    mutating func ask(
        _ chain: ExtenderChain, _ question: ExtenderChain.Question, about pod: Object,
        _ plan: inout Plan
    ) {
        running.adjust(chain.positions, by: 1)
        asking.insert(ObjectReference(pod))
        plan.start { [inbox] in
            let answer: ExtenderAnswer = await chain.ask(question, about: pod)
            inbox.withLock { $0.append((pod, chain.positions, answer)) }
        }
    }

    mutating func takeResults() -> [Outcome] {
        let results: [Outcome] = inbox.withLock { results in
            defer { results = [] }
            return results
        }
        for result in results {
            running.adjust(result.chain, by: -1)
            asking.remove(ObjectReference(result.pod))
        }
        return results
    }

    /// The first pod in each line whose extenders are idle.
    mutating func takeNextInLine() -> [ObjectReference] {
        var next: [ObjectReference] = []
        for chain in Array(lines.keys) where running[chain] == nil {
            var line: [ObjectReference] = lines.removeValue(forKey: chain) ?? []
            guard let first: Int = line.firstIndex(where: waiting.contains) else { continue }
            next.append(line[first])
            waiting.remove(line[first])
            line.removeSubrange(...first)
            lines[chain] = line
        }
        return next
    }

    mutating func forget(_ pod: ObjectReference) {
        guard !all.isEmpty else { return }
        answers[pod] = nil
        binding[pod] = nil
        waiting.remove(pod)
    }
}
