import Raft

extension ReplicaCore {
    /// Whoever asks why writes paused for a moment finds the reason in the log.
    func explain(_ parting: Parting) {
        switch parting {
        case .leaderSilent(let leader, let ticks):
            settings.notice(
                "the leader, \(name(of: leader)), has been silent for \(duration(ticks)):"
                    + " this member stands for election")
        case .majoritySilent:
            settings.notice(
                "leads no longer: a majority has not answered for two election timeouts")
        case .diskStalled(let ticks, let heir):
            settings.notice(
                "the disk has taken no write for \(duration(ticks)): "
                    + (heir.map { "\(name(of: $0)) is to lead" } ?? "leads no longer"))
        case .newerTerm(let term, let member):
            settings.notice("leads no longer: \(name(of: member)) has gone on to term \(term)")
        }
    }

    private func name(of member: UInt64) -> String {
        "member \(cluster.member(member)?.name ?? String(member))"
    }

    private func duration(_ ticks: Int) -> String {
        "\(UInt64(ticks) * settings.heartbeatMilliseconds) ms"
    }
}
