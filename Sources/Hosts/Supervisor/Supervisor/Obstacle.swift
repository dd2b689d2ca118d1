/// Why one process keeps its host from being ready.
package struct Obstacle: Codable, Sendable, Equatable {
    package enum Kind: String, Codable, Sendable, CaseIterable {
        /// It runs, and has reported nothing.
        case silent
        /// It has reported what it waits for.
        case waiting
        /// Its container runtime starts no sandbox.
        case noSandbox
        /// It ends again and again, while a server is ready.
        case failing
        /// It is a server that ends again and again, and no other one is ready.
        case noServer
        /// It is a replica that cannot vote, and no other one is ready.
        case noVote
        /// It is a replica whose committed log conflicts with its leader's.
        case conflict
        /// It is the supervisor, and is ending the others.
        case stopping
    }

    static let stopping: Obstacle = Obstacle("supervisor", .stopping, "it is still stopping")

    package let process: String
    package let kind: Kind
    /// For the user. Nothing is decided by it.
    package let text: String

    package init(_ process: String, _ kind: Kind, _ text: String) {
        (self.process, self.kind, self.text) = (process, kind, text)
    }
}

extension ChildProcess {
    /// Nil if a start does not wait for this child.
    func obstacle(hasReadyServer: Bool) -> Obstacle? {
        let log: String = "; its log: \(logPath)"
        if isSettled {
            guard isServer, !hasReadyServer else { return nil }
            let cause: String? = isReady ? nil : lastDeath
            return Obstacle(name, .noVote, (cause ?? "\(name) has lost its directory") + log)
        }
        if let lastDeath, deathsSinceReady >= RestartPolicy.freeDeaths {
            let kind: Obstacle.Kind = isServer && !hasReadyServer ? .noServer : .failing
            return Obstacle(name, kind, lastDeath + log)
        }
        switch standing {
        case .noSandbox?:
            return Obstacle(name, .noSandbox, "no pod sandbox starts; see `martlet check`")
        case .waiting(let reason)?: return Obstacle(name, .waiting, "\(name) waits \(reason)")
        default: return Obstacle(name, .silent, (lastDeath ?? "\(name) is not ready yet") + log)
        }
    }
}
