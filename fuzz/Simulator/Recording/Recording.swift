public import Basics
import Documents
import Keyspace

/// One run of a seed, kept for people and for outside checkers: docs/reference/raft-fuzz.md.
public struct Recording {
    /// The same as that of a run which is not recorded.
    public let result: Result<Simulation.Outcome, Violation>
    private let world: Simulation

    /// Runs the seed until it ends or breaks a promise.
    public init(_ options: Simulation.Options) { self.init(options, nil, keepsTimeline: true) }

    /// - Parameter keepsTimeline: false is faster, and makes no `page`.
    package init(
        _ options: Simulation.Options, _ application: ApplicationPlan?, keepsTimeline: Bool
    ) {
        let world = Simulation(options, application: application)
        if keepsTimeline { world.timeline = Timeline(replicas: world.scenario.places) }
        self.world = world
        result = Result { () throws(Violation) in try world.run() }
    }

    package var steps: Int { world.steps }

    /// Each request of an application. Two runs of one seed must have the same.
    package var requestLines: [String] { world.operations.indices.map(world.requestLine) }

    /// The clients' operations as one JSON document.
    public var history: Bytes { document.bytes() + [0x0a] }

    /// An HTML page that needs no other file, and names the command that reproduces the run.
    public func page(command: String) -> Bytes {
        var run: JSON = document
        run["command"] = .string(command)
        run["settings"] = .string(world.scenario.description)
        run["steps"] = .number(world.steps)
        run["end"] = .number(world.now)
        run["timeline"] = world.timeline?.json
        if let plan: ApplicationPlan = world.guest?.plan {
            run["processes"] = .list(plan.application.processNames, JSON.string)
            run["keys"] = .list(Array(world.committed.model.items.prefix(300)), HistoryJSON.of)
            run["settings"] = nil
        }
        switch result {
        case .success(let outcome): run["undecided"] = .bool(outcome.undecided > 0)
        case .failure(let violation): run["violation"] = violation.json
        }
        return ReportPage.html(run)
    }

    private var document: JSON {
        [
            "version": 1, "seed": .string("\(world.options.seed)"),
            "operations": .array(world.operations.enumerated().map { json($1, id: $0) }),
            "expiries": .array(expiries),
        ]
    }

    private func json(_ operation: ClientOperation, id: Int) -> JSON {
        var json: JSON = [
            "id": .number(id), "client": .number(operation.client),
            "replica": .number(operation.replica), "call": .number(operation.called),
            "callTime": .number(operation.calledAt), "request": HistoryJSON.of(operation.request),
        ]
        json["endTime"] = operation.endedAt.map(JSON.number)
        if let response = operation.reply.flatMap(HistoryJSON.response) {
            json["outcome"] = "ok"
            json["return"] = .number(operation.returned)
            json["response"] = response
        } else {
            json["outcome"] = operation.isRefused ? "refused" : "unknown"
        }
        if case .failed(let error) = operation.reply { json["error"] = .string(error.message) }
        let indexes: [UInt64] = operation.payload.map(world.committed.indexes) ?? []
        json["applied"] = indexes.map { world.appliedPositions[Int($0) - 1] }
            .first { $0 > operation.called }.map(JSON.number)
        return json
    }

    /// The ends of leases that no client is known to have brought about.
    private var expiries: [JSON] {
        var ended: Set<Int64> = []
        for operation in world.operations {
            if case .command(.leaseRevoke(let id)) = operation.request,
                case .result(.revision(.success)) = operation.reply
            {
                ended.insert(id)
            }
        }
        let positions: [Int] = [0] + world.appliedPositions
        return world.committed.items.enumerated().compactMap { slot, item in
            guard case .leaseRevoke(let id) = item.command, ended.insert(id).inserted else {
                return nil
            }
            return [
                "lease": .integer(id), "call": .number(positions[slot]),
                "return": .number(positions[slot + 1]),
            ]
        }
    }
}

extension Violation {
    var json: JSON { ["kind": .string(kind.rawValue), "message": .string(message)] }
}
