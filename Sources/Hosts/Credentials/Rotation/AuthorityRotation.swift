import Basics
import Host
package import HostFiles
import Objects
package import Supervisor

/// Takes a cluster through the steps of a CA rotation. The hosts keep all its state, so a rotation
/// that was interrupted goes on where it was, from any server.
package struct AuthorityRotation {
    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }
    package var lastStep: Authorities.Step = .retire
    /// Hosts that are not waited for.
    package var skipped: Set<String> = []
    /// For each server, and then for all other hosts.
    package var timeoutSeconds: UInt64 = 300
    /// Before the new CAs sign: nodes refresh their pods' `ca.crt` once a minute.
    package var pauseSeconds: UInt64 = 70

    package init(_ hostFiles: StoredHost) { self.hostFiles = hostFiles }

    /// Returns when every host that is not skipped has taken `lastStep`.
    package func run(notify: Notify) async throws {
        let layout: ClusterLayout = try hostFiles.layout
        guard layout.holdsAllReplicas else {
            throw HostError("\(directory.path) belongs to a store member, which has no CAs")
        }
        guard directory.isJoinedHost || skipped.isEmpty else {
            throw HostError("--skip is for joined hosts")
        }
        let lock = try DirectoryLock(
            path: directory.path + "/rotation.lock", holder: "martlet certificate rotate-ca")
        defer { lock.release() }
        guard directory.isJoinedHost || isRunning else { return try rotateStopped(layout) }
        var state: Authorities = try await newest()
        var isDone: Bool = try isAtGoal(state)
        if state.serial > 0, try await !lagging(behind: state).isEmpty {
            notify(.progress("going on with an unfinished rotation; this begins no new one"))
            try await deliver(state, notify)
            isDone = state.step == lastStep
        }
        while !isDone {
            if state.step == .trust, pauseSeconds > 0, !layout.isStoreOnly {
                notify(.progress("waiting \(pauseSeconds) s for the nodes to give pods the new CA"))
                try await Task.sleep(for: .seconds(pauseSeconds))
            }
            state = try state.next(now: .now())
            try await deliver(state, notify)
            isDone = state.step == lastStep
        }
    }

    private var isRunning: Bool { RunningSupervisor(lockPath: directory.lockPath) != nil }

    /// After `retire` there is always another rotation to begin.
    private func isAtGoal(_ state: Authorities) throws(HostError) -> Bool {
        guard (state.step, lastStep) != (.sign, .trust) else {
            throw HostError("the rotation is past the step trust; finish it first")
        }
        return state.step == lastStep && lastStep != .retire
    }

    private func rotateStopped(_ layout: ClusterLayout) throws {
        var locks: [DirectoryLock] = []
        defer { for lock in locks { lock.release() } }
        let replicas: [String] = layout.replicas.map { directory.replicaPath($0.number) + "/lock" }
        for path in [directory.lockPath] + replicas.filter(Files.exists) {
            locks.append(try DirectoryLock(path: path, holder: "martlet"))
        }
        var state: Authorities = try Authorities.newest(in: directory)
        let isUnfinished: Bool = Files.mayExist(directory.pendingAuthoritiesPath)
        if try !isAtGoal(state), !(isUnfinished && state.step == lastStep) {
            repeat { state = try state.next(now: .now()) } while state.step != lastStep
        }
        try state.submit(to: directory)
        try AuthorityInstaller.installPending(in: directory)
        Files.remove(directory.pendingAuthoritiesPath)
    }

    private func servers() throws -> [ServerAddress] {
        try HostAdministration(hostFiles).servers.filter { !skipped.contains($0.name) }
            .sorted { $0.name < $1.name }
    }

    private func newest() async throws -> Authorities {
        var newest: Authorities = try Authorities.newest(in: directory)
        guard directory.isJoinedHost else { return newest }
        for server in try servers() {
            do {
                let found: Authorities = try await HostAdministration(hostFiles)
                    .client(of: server).ask(.authorities, true)
                if found.serial > newest.serial { newest = found }
            } catch {
                throw HostError("\(error); start \(server.name), or pass --skip \(server.name)")
            }
        }
        let hosts: [String: Int] = try await progress()
        if let unknown = skipped.sorted().first(where: { hosts[$0] == nil }) {
            throw HostError("--skip: there is no host \(unknown)")
        }
        return newest
    }

    private func progress() async throws -> [String: Int] {
        try await HostAdministration(hostFiles).client.ask(.rotationProgress, true)
    }

    private func lagging(behind state: Authorities) async throws -> [String] {
        guard directory.isJoinedHost else {
            return Files.mayExist(directory.pendingAuthoritiesPath) ? ["the cluster"] : []
        }
        return try await progress().filter { $0.value < state.serial && !skipped.contains($0.key) }
            .keys.sorted()
    }

    /// Servers restart one at a time. Agents fetch the step themselves once a server has it.
    private func deliver(_ state: Authorities, _ notify: Notify) async throws {
        notify(.progress("step \(state.step) ..."))
        guard directory.isJoinedHost else {
            try state.submit(to: directory)
            return try await wait(for: state) { try await lagging(behind: state) }
        }
        for server in try servers() {
            try await wait(for: state) {
                guard try await lagging(behind: state).contains(server.name) else { return [] }
                let _: Bool = try await HostAdministration(hostFiles).client(of: server)
                    .ask(.rotate, state)
                return [server.name]
            }
            notify(.progress("  \(server.name) has taken it"))
        }
        try await wait(for: state) { try await lagging(behind: state) }
    }

    private func wait(for state: Authorities, _ awaited: () async throws -> [String]) async throws {
        let end = MonotonicTime.now().advanced(milliseconds: timeoutSeconds * 1_000)
        while true {
            var problem: String
            do {
                let names: [String] = try await awaited()
                if names.isEmpty { return }
                problem = names.prefix(20).joined(separator: ", ") + " did not take it in time"
            } catch let error as APIError where error.code == 409 {
                throw HostError(error.message)
            } catch {
                problem = "\(error)"
            }
            let hasStopped: Bool = !directory.isJoinedHost && !isRunning
            if hasStopped { problem = "the cluster has stopped" }
            guard MonotonicTime.now() < end, !hasStopped else {
                let skip: String =
                    directory.isJoinedHost ? ", with --skip NAME for a host that stays away" : ""
                throw HostError(
                    "step \(state.step): \(problem). Nothing is lost; run this again\(skip)")
            }
            try await Task.sleep(for: .milliseconds(500))
        }
    }
}
