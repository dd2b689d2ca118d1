import AgentCore
import Basics
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import Reconciling
import Sandbox

extension ClusterSimulation {
    /// A process with a connection to the store.
    private struct Target {
        let component: Component
        let name: String
        let link: StoreLink
        let crash: () -> Void
        let start: () -> Void
    }

    private var targets: [Target] {
        var all: [Target] = []
        for (component, processes) in [
            (Component.controllers, controllers), (.scheduler, schedulers),
        ] {
            for (number, process) in processes.enumerated() {
                all.append(
                    Target(
                        component: component, name: "\(component)-\(number + 1)",
                        link: process.link,
                        crash: process.crash, start: process.start))
            }
        }
        for host in sandbox.hosts {
            all.append(
                Target(
                    component: .agent, name: "the agent of \(host.name)", link: host.link,
                    crash: host.stopAgent, start: host.startAgent))
            guard let network: SimulatedNetwork = host.network else { continue }
            all.append(
                Target(
                    component: .network, name: "the network process of \(host.name)",
                    link: network.link, crash: network.stop, start: network.start))
        }
        return all
    }

    /// These faults count when a process meets them, not when they are set up.
    func observeMishaps() {
        let links: [(Component, StoreLink)] = targets.map { ($0.component, $0.link) }
        for (component, link) in links + [(.server, sandbox.link)] {
            link.onMishap = { [unowned self] mishap in
                let fault: Fault =
                    switch mishap {
                    case .partition: .partition
                    case .lateWatch: .lateWatch
                    case .staleWatch: .staleWatch
                    case .compaction: .compaction
                    case .restore: .restore
                    case .refusedWrite: .rejectedWrite
                    case .lostAnswer: .lostAnswer
                    }
                reached(fault, component)
            }
        }
    }

    /// Undoes a fault later. Healing does not begin before that.
    func undo(after milliseconds: UInt64, _ text: String, _ work: @escaping () -> Void) {
        memory.faultsEnd = max(memory.faultsEnd, timeline.now.advanced(milliseconds: milliseconds))
        timeline.after(milliseconds) { [unowned self] in
            note(text)
            work()
        }
    }

    /// A standby is chosen only while no process of its plugin leads.
    private func target(_ component: Component, _ random: inout SeededRandom) -> Target {
        let standby: [StoreLink] = (controllers + schedulers).filter { !$0.isLeading }.map(\.link)
        let all: [Target] = targets.filter { $0.component == component }
        let active: [Target] = all.filter { target in !standby.contains { $0 === target.link } }
        return random.pick(active.isEmpty ? all : active)
    }

    func inflict(_ fault: Fault, _ random: inout SeededRandom) async {
        let component: Component = random.pick(fault.targets)
        let host: SandboxHost = random.pick(sandbox.hosts)
        // Over 50 seconds, a silent node counts as lost.
        let length: UInt64 = random.milliseconds(upToSeconds: random.pick([2, 15, 100]))
        note("\(fault) of \(component), \(host.name), \(length) ms")
        switch fault {
        case .crash: crash(component, host, for: length, &random)
        case .pause:
            for process in component == .scheduler ? schedulers : controllers
            where process.isLeading {
                process.pause(milliseconds: length % 10_000)
                reached(.pause, component)
            }
        case .partition:
            var links: [StoreLink] = [target(component, &random).link]
            if [.agent, .network].contains(component), random.chance(2, in: 3) {
                links = [host.link] + [host.network?.link].compactMap { $0 }
            }
            for link in links { link.setCut(true) }
            undo(after: length, "the partition heals") { for link in links { link.setCut(false) } }
        case .lateWatch:
            let link: StoreLink = target(component, &random).link
            link.watchDelayMilliseconds = 2_000
            undo(after: length, "the watch is prompt again") {
                link.watchDelayMilliseconds = StoreLink.usualDelayMilliseconds
            }
        case .staleWatch: target(component, &random).link.stall(milliseconds: length % 18_000)
        case .compaction:
            target(component, &random).link.stall(milliseconds: 15_000)
            undo(after: 14_000, "compact") { [unowned self] in
                sandbox.store.compact(keeping: 0)
                deeds = []
            }
        case .reboot where [.server, .controllers, .scheduler].contains(component):
            stopServers(for: length)
            reached(.reboot, .server, .controllers, .scheduler)
        case .reboot: reboot(host, for: length, &random)
        case .clockStep:
            let clock: HostClock = component == .agent ? host.node.clock : sandbox.clock
            clock.errorSeconds = Int64(random.below(1_200) - 600)
            note("the clock is off by \(clock.errorSeconds) s")
            if component == .agent { return reached(.clockStep, .agent) }
            reached(.clockStep, .server, .controllers, .scheduler)
        case .restore: restore(for: length % 20_000, &random)
        case .rejectedWrite where random.chance(1, in: 2): veto(for: length % 30_000)
        case .rejectedWrite, .lostAnswer:
            let link: StoreLink =
                component == .server ? sandbox.link : target(component, &random).link
            let mishap: Mishap = fault == .lostAnswer ? .lostAnswer : .refusedWrite
            link.interference = { [timeline] in timeline.random.chance(1, in: 2) ? mishap : nil }
            undo(after: length % 30_000, "writes work again") { link.interference = nil }
        case .outage: outage(host, &random)
        case .fence: await fence(host, for: length, &random)
        case .prune: await prune(host, &random)
        case .diskError: await breakDisk(of: host, for: length)
        case .slowCall: await troubleCalls(fault, .slow, for: length)
        case .failedCall: await troubleCalls(fault, .failed, for: length)
        case .lostCall: await troubleCalls(fault, .lost, for: length)
        case .unplug: await unplug(host, for: length)
        }
    }

    private func crash(
        _ component: Component, _ host: SandboxHost, for length: UInt64,
        _ random: inout SeededRandom
    ) {
        switch component {
        case .server:
            stopServers(for: length, keepingPlugins: true)
            reached(.crash, .server)
        case .runtime: crashRuntime(host, for: length % 20_000, &random)
        default:
            let target: Target = target(component, &random)
            let strike: () -> Void = { [unowned self] in
                note("\(target.name) crashes")
                target.crash()
                memory.disturb(timeline.now)
                reached(.crash, component)
                undo(after: length, "\(target.name) starts") { [unowned self] in
                    target.start()
                    memory.disturb(timeline.now)
                }
            }
            guard component != .network, random.chance(1, in: 2) else { return strike() }
            // Between its next commit and the answer.
            target.link.interference = { [unowned self, unowned link = target.link] in
                link.interference = nil
                timeline.after(0) { [unowned self] in if !isHealed { strike() } }
                return .lostAnswer
            }
        }
    }

    private func crashRuntime(_ host: SandboxHost, for length: UInt64, _ random: inout SeededRandom)
    {
        let runtime: SimulatedRuntime = host.node.runtime
        if random.chance(1, in: 2) {
            runtime.setUp(false)
            undo(after: length, "the runtime of \(host.name) answers") { [unowned self] in
                runtime.setUp(true)
                memory.disturb(timeline.now)
            }
        }
        for pod in runtime.sorted where pod.runs && random.chance(1, in: 2) {
            note("kill \(pod.object.title)")
            if random.chance(1, in: 3) { runtime.loseSandbox(pod.sandbox.id) }
            for container in pod.containers {
                runtime.end(container.id, in: pod.sandbox.id, code: 137)
            }
        }
        memory.disturb(timeline.now)
        reached(.crash, .runtime)
    }

    private func stopServers(for length: UInt64, keepingPlugins: Bool = false) {
        let (store, plugins) = (sandbox.store, keepingPlugins ? [] : controllers + schedulers)
        store.stop()
        for plugin in plugins { plugin.crash() }
        undo(after: length, "the servers start") {
            store.start()
            for plugin in plugins { plugin.start() }
        }
    }

    private func reboot(_ host: SandboxHost, for length: UInt64, _ random: inout SeededRandom) {
        host.shutDown()
        memory.disturb(timeline.now)
        reached(.reboot, .agent, .network, .runtime)
        let starts: [(String, () -> Void)] = [
            ("agent", host.startAgent), ("network process", { host.network?.start() }),
        ]
        for (name, start) in starts {
            let delay: UInt64 = length + random.milliseconds(upToSeconds: 8)
            undo(after: delay, "the \(name) of \(host.name) starts") { [unowned self] in
                start()
                memory.disturb(timeline.now)
            }
        }
    }

    private func outage(_ host: SandboxHost, _ random: inout SeededRandom) {
        stopServers(for: 80_000)
        reached(.outage, .server, .runtime)
        guard random.chance(1, in: 2) else { return crashRuntime(host, for: 1_000, &random) }
        reboot(host, for: 2_000, &random)
        reached(.outage, .agent, .network)
    }

    /// Takes a backup, or returns to the last one.
    private func restore(for length: UInt64, _ random: inout SeededRandom) {
        guard let saved: SandboxStore.Backup = backup, random.chance(1, in: 2) else {
            note("back up at revision \(sandbox.store.revision)")
            return backup = sandbox.store.backup()
        }
        // The plugins are children of the servers, and start again with them.
        stopServers(for: length)
        do { try sandbox.store.restore(saved) } catch { return fail("store", "\(error)") }
        note("restored to revision \(sandbox.store.revision)")
        var listed: [ResourceKind: [CachedObject]] = [:]
        for kind in view.kinds { listed[kind] = [] }
        for object in sandbox.store.objects.objects { listed[object.kind]?.append(object) }
        view = ClusterView(kinds: view.kinds)
        _ = view.apply(.snapshot(listed, revision: sandbox.store.revision))
        memory.restored()
        memory.unfenced.formUnion(sandbox.hosts.map(\.name))
        deeds = []
        reached(.restore, .server, .controllers, .scheduler)
    }

    /// Admission rejects a third of all writes, as a failing webhook would.
    private func veto(for length: UInt64) {
        sandbox.veto.rejects = { [unowned self] request in
            guard timeline.random.chance(1, in: 3) else { return false }
            var component: Component = request.user.nodeName == nil ? .controllers : .agent
            if request.user.name == "system:kube-scheduler" { component = .scheduler }
            reached(.rejectedWrite, request.user.name == user.user.name ? .server : component)
            return true
        }
        undo(after: length, "admission works again") { [veto = sandbox.veto] in veto.rejects = nil }
    }

    /// Ends every fault, and removes every reason why a workload could not be complete.
    func heal() async {
        note("heal")
        isHealed = true
        (sandbox.veto.rejects, sandbox.link.interference) = (nil, nil)
        sandbox.store.start()
        sandbox.clock.errorSeconds = 0
        for target in targets {
            target.link.interference = nil
            target.link.setCut(false)
            target.start()
        }
        for host in sandbox.hosts {
            host.node.clock.errorSeconds = 0
            host.node.isDiskFailing = nil
            host.node.drivers?.trouble = nil
            host.node.setDevicePlugin(isUp: true)
            host.node.profile.capacity = NodeProfile.capacity(cpu: "200", memory: "8Gi")
        }
        memory.disturb(timeline.now)
        await liftLimits()
    }
}
