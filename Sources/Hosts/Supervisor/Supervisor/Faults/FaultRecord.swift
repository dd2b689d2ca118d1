/// A fault that `martlet fault` sets on a replica or a node of a local cluster.
package enum InjectedFault: String, Sendable, Codable, CaseIterable {
    case stop, pause, isolate, delay

    /// The word for a target that has this fault.
    package var participle: String {
        switch self {
        case .stop: "stopped"
        case .pause: "paused"
        case .isolate: "isolated"
        case .delay: "delayed"
        }
    }

    /// What the target's process must do to its own connections.
    package var connectivity: Connectivity {
        switch self {
        case .stop, .pause: .healthy
        case .isolate: .isolated
        case .delay: .delayed
        }
    }
}

/// The state of a replica's connections to its peers, or of an agent's to the servers.
package enum Connectivity: String, Sendable, CaseIterable {
    case healthy, isolated, delayed
}

/// One `martlet fault` command, as the supervisor receives it.
package struct FaultRequest: Sendable, Equatable, Codable {
    package static let formatVersion: Int64 = 1

    private var format: Int64 = FaultRequest.formatVersion
    /// The supervisor repeats this in its answer.
    package let id: String
    /// The fault to set on the targets, or nil to heal every fault.
    package let fault: InjectedFault?
    package let targets: [String]

    package init(id: String, fault: InjectedFault?, targets: [String]) {
        (self.id, self.fault, self.targets) = (id, fault, targets)
    }
}

/// The faults that a supervisor has set, and its answer to the last request. It does no IO.
package struct FaultRecord: Sendable, Equatable, Codable {
    package static let formatVersion: Int64 = 1

    private var format: Int64 = FaultRecord.formatVersion
    /// Each target has at most one fault.
    package var faults: [String: InjectedFault] = [:]
    /// The targets on which the last change has not taken effect yet.
    package var pending: [String] = []
    /// The id of the last request.
    package private(set) var answered: String?
    /// Why that request has changed nothing, if it was refused.
    package private(set) var refusal: String?

    package init() {}

    /// One sentence for each target that is not healthy, sorted by name.
    package var sentences: [String] {
        Set(faults.keys).union(pending).sorted().map { name in
            let state: String = faults[name]?.participle ?? "healed"
            return "\(name) is \(pending.contains(name) ? "being " : "")\(state)"
        }
    }

    /// Carries out the whole request, or refuses it and changes no fault.
    ///
    /// - Parameter supervised: the names of the supervisor's children.
    package mutating func answer(_ request: FaultRequest, supervised: [String]) {
        (answered, refusal) = (request.id, nil)
        guard let fault: InjectedFault = request.fault else { return faults = [:] }
        for name in request.targets {
            if !supervised.contains(name) {
                refusal = "\(name) was added after the start, so the supervisor does not run it"
            } else if fault == .pause, faults[name] == .stop {
                refusal = "\(name) is stopped, so it has no process to pause"
            }
        }
        guard refusal == nil else { return }
        for name in request.targets { faults[name] = fault }
    }
}
