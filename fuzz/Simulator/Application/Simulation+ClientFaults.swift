import Basics

/// The faults of an application's processes. They have generators of their own, one for each fault
/// and life of a process, so that they strike at much the same points without other faults.
struct ClientFaultDraws {
    /// In how many of 10,000 waits each fault strikes.
    private(set) var rates: [ClientFault: Int] = [:]
    private let seed: UInt64
    private var streams: [[Int]: SeededRandom] = [:]

    /// Half of the seeds have one frequent fault, because several would keep the processes from
    /// getting as far as their mistakes.
    init(seed: UInt64, allowed: [String]) {
        var random = SeededRandom(seed: ~seed)
        self.seed = random.next()
        let all: [ClientFault] = ClientFault.allCases
        if random.chance(1, in: 2) {
            rates[all[random.below(all.count)]] = [400, 1_000, 2_000][random.below(3)]
        } else {
            for fault in all where random.chance(2, in: 3) {
                rates[fault] = [30, 150, 600][random.below(3)]
            }
        }
        rates = rates.filter { allowed.contains($0.key.rawValue) }
    }

    /// A number below the bound, for this fault of this process, or of all if that is nil.
    mutating func below(_ bound: UInt64, _ fault: ClientFault, _ process: ClientProcess?) -> UInt64
    {
        let name: [Int] = [
            ClientFault.allCases.firstIndex(of: fault) ?? 0, process?.number ?? -1,
            process?.life ?? 0,
        ]
        var origin = TraceHash()
        origin.add(seed)
        for part in name { origin.add(UInt64(truncatingIfNeeded: part)) }
        return streams[name, default: SeededRandom(seed: origin.value)].next() % bound
    }

    mutating func stop() { rates = [:] }

    mutating func strikes(_ fault: ClientFault, _ process: ClientProcess) -> Bool {
        rates[fault].map { below(10_000, fault, process) < $0 } ?? false
    }
}

extension Simulation {
    /// May kill, pause or isolate a process that begins to wait. Returns whether it kills it.
    @discardableResult
    func disturbAtWait(_ process: ClientProcess) -> Bool {
        let faults: [ClientFault] = ClientFault.ofProcesses.filter {
            guest?.draws.strikes($0, process) ?? false
        }
        // The process's code runs on until it waits, so each fault is an event of its own.
        for fault in faults { later(at: now) { [unowned self] in disturb(process, with: fault) } }
        return faults.contains(.killClient)
    }

    /// Also reaches a process that only watches.
    func disturbNowAndThen(with fault: ClientFault, _ guest: ApplicationState) {
        guard guest.draws.rates[fault] != nil else { return }
        later(at: now + guest.draws.below(8 * Self.second, fault, nil)) { [unowned self] in
            let victim: UInt64 = guest.draws.below(UInt64(guest.processes.count), fault, nil)
            disturb(guest.processes[Int(victim)], with: fault)
            disturbNowAndThen(with: fault, guest)
        }
    }

    func disturb(_ process: ClientProcess, with fault: ClientFault) {
        guard let guest, !isHealed, process.isRunning, process.pausedUntil <= now else { return }
        func below(_ bound: UInt64) -> UInt64 { guest.draws.below(bound, fault, process) }
        // Often for longer than a lease lasts, so that another process takes over meanwhile.
        let lease: UInt64 = guest.longestLeaseSeconds * Self.second + Self.second / 2
        var end: UInt64 = now + below(2 * Self.second) + (below(3) > 0 ? lease : 0)
        switch fault {
        case .killClient:
            end = now + 1_000 + below([20_000, 500_000, 3 * Self.second][Int(below(3))])
            process.end()
            restart(process, after: end - now)
        case .pauseClient: process.pausedUntil = end
        case .isolateClient: process.isolatedUntil = end
        case .lostAnswer, .lateRequest: end = now
        }
        guest.disturbedUntil = max(guest.disturbedUntil, end)
        let text: String = "\(guest.name(of: process.number)) \(fault.summary)"
        trace("fault: \(text)")
        timeline?.clientFaults.append((now, end, fault, process.number, text))
    }
}
