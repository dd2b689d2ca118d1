import Raft

extension ReplicaCore {
    /// Whoever asks why writes paused for a moment finds the reason in the log.
    func explain(_ parting: Parting) {
        switch parting {
        case .leaderSilent(let leader, let ticks):
            settings.notice(
                "the leader, \(name(of: leader)), has been silent for \(duration(ticks)):"
                    + " starting an election")
        case .majoritySilent:
            settings.notice(
                "stepped down: no quorum answered for two election timeouts")
        case .diskStalled(let ticks, let heir):
            settings.notice(
                "disk writes have stalled for \(duration(ticks)): "
                    + (heir.map { "transferring leadership to \(name(of: $0))" } ?? "stepped down"))
        case .newerTerm(let term, let member):
            settings.notice("stepped down: \(name(of: member)) is at term \(term)")
        }
    }

    func name(of member: UInt64) -> String {
        "member \(cluster.member(member)?.name ?? String(member))"
    }

    private func duration(_ ticks: Int) -> String {
        "\(UInt64(ticks) * settings.heartbeatMilliseconds) ms"
    }
}
