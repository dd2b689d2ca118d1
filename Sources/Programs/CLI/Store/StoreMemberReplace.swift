import ArgumentParser
import EtcdAPI
import HTTP
import Health
import Host
import HostFiles
import RemoteStore
import ReplicaCore
import Store
import Supervisor

struct StoreMemberReplace: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "Rebuild a replica that lost its directory.",
        discussion: "Needs a running cluster. The replica gets a new id and its peers' data.")

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "Name, id or number of the member, such as 2 for replica-2.")
    var member: String

    private var reference: MemberReference { MemberReference(member) }

    func perform() async throws {
        let connection = try await StoreConnection(connection)
        // A replica that is down cannot refuse, and would come back as a removed member.
        for (name, fault) in try connection.directory?.faults().faults ?? [:]
        where name.hasPrefix("replica-") && fault != .delay {
            throw HostError("\(name) is \(fault.participle)", remedy: .heal)
        }
        // A running replica takes a moment to notice that its folder is gone; until then its
        // peers find it in good order.
        var patience = hasLostDirectory ? 50 : 0
        while true {
            let refusal: GRPCStatus
            switch await replaceThroughAny(connection) {
            case .success(let (name, id)):
                print("\(name) is rebuilt; its member id is \(id)")
                return
            case .failure(let status): refusal = status
            }
            guard patience > 0, refusal.code == .failedPrecondition else {
                throw HostError("\(reference.name) is not replaced: \(refusal.message)")
            }
            patience -= 1
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Whether the cluster's folder is here and that of the replica holds no member.
    private var hasLostDirectory: Bool {
        guard let directory = connection.directory, let layout = try? directory.load().layout,
            layout.holdsAllReplicas,
            let replica = layout.replicas.first(where: { $0.name == reference.name })
        else { return false }
        return !Files.exists(directory.replicaPath(replica.number) + "/member")
    }

    /// Asks one replica after the other, the lost one aside, until one can be reached. Answers the
    /// name, and the new id.
    private func replaceThroughAny(
        _ connection: StoreConnection
    ) async -> Result<(name: String, id: String), GRPCStatus> {
        var reasons: [String] = []
        for endpoint in connection.endpoints {
            let channel = connection.channel(to: endpoint)
            let status: StoreStatus
            do {
                status = try await RemoteStore(channel: channel).status()
            } catch {
                let reason: String = await channel.reason(for: GRPCStatus(error))
                reasons.append("\(endpoint.address): \(reason)")
                continue
            }
            let found = reference.find(in: status.members)
            // Who waits for an id knows of no members.
            guard !status.members.isEmpty, found?.id != status.memberID else { continue }
            let name = found?.knownName ?? reference.name
            let request: MemberRequest = .replace(name: name)
            switch await channel.callExplained(
                AdminService.changeMembersPath, request.encoded(), seconds: 60)
            {
            case .success(let id): return .success((name, String(decoding: id, as: UTF8.self)))
            case .failure(let status):
                reasons.append("\(endpoint.address): \(status.message)")
                guard status.code == .unavailable || status.code == .deadlineExceeded else {
                    return .failure(status)
                }
            }
        }
        if reasons.isEmpty { reasons = ["no other replica answers"] }
        return .failure(GRPCStatus(.unavailable, reasons.joined(separator: "; ")))
    }
}
