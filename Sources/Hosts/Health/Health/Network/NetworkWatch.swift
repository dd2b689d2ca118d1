package import Basics
package import NetworkFaults

/// Decides what a Node says of its host's network process. It does no IO.
package struct NetworkWatch: Sendable {
    /// A process counts once it has lived this long, so that one in a crash loop never does.
    private static let steadyMilliseconds: UInt64 = 3_000
    private static let restartMilliseconds: UInt64 = 15_000
    /// A host starts its network process last.
    private static let startMilliseconds: UInt64 = 60_000
    /// Tenants can make routes and lookups fail and heal at will. Each change writes the Node.
    private static let routesMilliseconds: UInt64 = 5_000

    /// Without the empty ones.
    package private(set) var lists: [NetworkFault.Area: FaultList] = [:]
    private var process: (pid: Int32, steady: MonotonicTime)?
    /// When the process counts as down, unless it is seen running before.
    private var deadline: MonotonicTime
    private var downSince: WallTime?
    private var nextRoutes: MonotonicTime

    package init(now: MonotonicTime) {
        deadline = now.advanced(milliseconds: Self.startMilliseconds)
        nextRoutes = now
    }

    /// During a restart of the process, the lists stay as they were.
    package mutating func record(
        _ reading: NetworkReportFile.Reading, now: MonotonicTime, wall: WallTime
    ) {
        var state: String = "is not running, keeps restarting, or cannot write its report"
        switch reading {
        case .running(let pid, let report):
            if process?.pid != pid {
                process = (pid, now.advanced(milliseconds: Self.steadyMilliseconds))
            }
            if let process, process.steady <= now { return take(report, now: now) }
        case .failing(let text): state = text
        case .absent: break
        }
        guard deadline <= now else { return }
        var fault = NetworkFault(processThat: state)
        fault.since = downSince ?? wall
        downSince = fault.since
        lists = [.host: FaultList(.host, of: [fault])]
    }

    /// The lists, with the agent's own faults of the area `host` before those of the process.
    package func merged(with own: [NetworkFault]) -> [NetworkFault.Area: FaultList] {
        guard !own.isEmpty else { return lists }
        var all: [NetworkFault.Area: FaultList] = lists
        let rest: String = lists[.host]?.text ?? ""
        all[.host] = FaultList(.host, text: FaultList(.host, of: own).text + "\n" + rest)
        return all
    }

    private mutating func take(_ report: NetworkReport, now: MonotonicTime) {
        deadline = now.advanced(milliseconds: Self.restartMilliseconds)
        downSince = nil
        let ofTenants: [NetworkFault.Area] = [.routes, .lookups]
        let before: [FaultList?] = ofTenants.map { lists[$0] }
        for area in NetworkFault.Area.allCases where !ofTenants.contains(area) || nextRoutes <= now
        {
            let list: FaultList = report[area]
            lists[area] = list.isEmpty ? nil : list
        }
        if ofTenants.map({ lists[$0] }) != before {
            nextRoutes = now.advanced(milliseconds: Self.routesMilliseconds)
        }
    }
}

extension NetworkFault {
    /// The fault of a network process that cannot speak for itself.
    package init(processThat state: String) {
        self.init(
            .host, reason: "NetworkProcessDown",
            message: "NetworkPolicies and Services may be out of date: the network process \(state)"
        )
    }
}
