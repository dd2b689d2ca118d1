import Basics
import Glibc

/// The files through which `martlet fault` and `martlet status` reach a supervisor.
package protocol FaultFiles {
    /// Returns the request that waits, and removes it so that it is carried out only once.
    func takeFaultRequest() -> FaultRequest?
    var hasFaultRecord: Bool { get }
    func save(_ record: FaultRecord) throws
    func removeFaultRecord()
}

/// The shell around `FaultRecord` and `ChildFault`.
///
/// Faults live in the supervisor's memory, so they end with it. `status` reads them from the saved
/// record, and so they also end if that record is removed or cannot be written.
extension Supervisor {
    /// Takes a request if there is one, and acts on each child whose process lacks its fault.
    mutating func injectFaults(now: MonotonicTime) {
        guard let faultFiles else { return }
        if !faultRecord.faults.isEmpty, !faultFiles.hasFaultRecord { faultRecord.faults = [:] }
        if let request: FaultRequest = faultFiles.takeFaultRequest() {
            let names: [String] = children.map(\.name)
            faultRecord.answer(request, supervised: names)
        }
        applyFaults(now: now)
    }

    /// Saves the record if it has changed.
    mutating func publishFaults() {
        guard let faultFiles else { return }
        faultRecord.pending = children.filter { $0.pid != nil && !$0.injected.isInEffect }.map(
            \.name)
        guard faultRecord != publishedFaults else { return }
        publishedFaults = faultRecord
        do { try faultFiles.save(faultRecord) } catch {
            faultFiles.removeFaultRecord()
            notify(.warning("all faults are healed, because they cannot be recorded: \(error)"))
        }
    }

    /// Ends all faults before the cluster stops, so that every process can end in order.
    ///
    /// - Parameter restartsServers: whether stopped servers start again, for pods that drain.
    mutating func endFaults(restartsServers: Bool) {
        for index in children.indices where children[index].injected.forbidsStart {
            guard case .waiting = children[index].state else { continue }
            if !(restartsServers && children[index].isServer) { children[index].state = .stopped }
        }
        faultRecord = FaultRecord()
        applyFaults(now: .now())
        faultFiles.take()?.removeFaultRecord()
    }

    private mutating func applyFaults(now: MonotonicTime) {
        for index in children.indices {
            let name: String = children[index].name
            let fault: InjectedFault? = faultRecord.faults[name]
            if fault != children[index].injected.fault {
                children[index].injected.fault = fault
                children[index].lastSaid = ""
                let state: String = fault.map { $0.participle + " on purpose" } ?? "healed"
                notify(.progress("\(name) is \(state)"))
            }
            guard children[index].pid != nil else { continue }
            // A replica crashes. An agent gets the time to take its pods along.
            let grace: UInt64 = children[index].isServer ? 0 : agentStopMilliseconds
            for action in children[index].injected.actions(now: now, graceMilliseconds: grace) {
                children[index].perform(action)
            }
        }
    }
}

extension ChildProcess {
    fileprivate func perform(_ action: ChildFault.Action) {
        switch action {
        case .terminate: send(SIGTERM)
        case .kill: send(SIGKILL)
        case .freeze: send(SIGSTOP)
        case .thaw: send(SIGCONT)
        case .tell(let connectivity): SupervisorLink.Order.connect(connectivity).send(on: link)
        }
    }
}
