import ArgumentParser
import Basics
import EtcdAPI
import HTTP
import Health
import Host
import Joining
import ReplicaCore
import Store

struct StoreMember: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "member", abstract: "List and change the replicas of the cluster.",
        subcommands: [
            StoreMemberList.self, StoreMemberAdd.self, StoreMemberRemove.self,
            StoreMemberPromote.self, StoreMemberSet.self, StoreMemberReplace.self,
        ])
}

struct StoreMemberList: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Print the members.")

    @OptionGroup var connection: StoreConnectionOptions

    func perform(on connection: StoreConnection) async throws {
        let status = try await connection.store.status()
        var rows = [["ID", "NAME", "PEER URLS", "CLIENT URLS", "IS LEARNER"]]
        for member in status.members {
            rows.append([
                String(member.id, radix: 16), member.name,
                member.peerURLs.joined(separator: ","),
                member.clientURLs.joined(separator: ","), String(member.isLearner),
            ])
        }
        print(table(rows))
    }
}

struct StoreMemberAdd: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add a replica.",
        discussion: """
            The replica is a learner until it has caught up. Under `martlet up`, name it with the \
            next replica-N and run it with `martlet server --replica N`. For any other name, this \
            prints the etcd flags with which to start it on its host.
            """)

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "Name of the replica, for example replica-4.") var name: String
    @Argument(help: "Peer address, as HOST:PORT.") var address: String
    @Flag(help: "Keep it a learner until it is promoted.") var learner = false

    func perform(on connection: StoreConnection) async throws {
        var member = try newMember(name, address)
        if let directory = self.connection.directory {
            member.clientURLs = try LocalReplica(directory.load()).clientURLs(
                peerHost: member.peerHost, peerPort: member.peerPort)
        }
        let id = try await connection.change(.add(member, staysLearner: learner))
        print("\(name) is member \(id)\(learner ? ", a learner" : "")")
        if let directory = self.connection.directory,
            try LocalReplica(directory.load()).layOut(member, id: id, notify: printNotice)
        {
            return
        }
        let members = try await connection.store.status().members
        if let line = StartingLine.text(for: name, among: members) { print(line) }
    }
}

struct StoreMemberRemove: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove a replica, which may be the leader.")

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "Name or id of the member.") var member: String

    func perform(on connection: StoreConnection) async throws {
        let found = try await connection.member(member)
        _ = try await connection.change(.remove(found.id))
        print("\(found.name) is no member any more")
        if let directory = self.connection.directory {
            try LocalReplica(directory.load()).forget(found.name)
        }
    }
}

struct StoreMemberPromote: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "promote", abstract: "Promote an up-to-date learner to voter.")

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "Name or id of the member.") var member: String

    func perform(on connection: StoreConnection) async throws {
        let found = try await connection.member(member)
        _ = try await connection.change(.promote(found.id))
        print("\(found.name) votes")
    }
}

struct StoreMemberSet: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Replace the set of voters in one change.",
        discussion: """
            Start new members first and give them as NAME=HOST:PORT. The change happens once they \
            have caught up. Unlisted members are removed.
            """)

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "NAME of a member, or NAME=HOST:PORT of a new one.") var members: [String]

    func perform(on connection: StoreConnection) async throws {
        var target: [ReplicaMember] = []
        for text in members {
            let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
            target.append(
                parts.count == 2
                    ? try newMember(parts[0], parts[1])
                    : ReplicaMember(id: 0, name: text, peerHost: "", peerPort: 0))
        }
        _ = try await connection.change(.set(target))
        print("the voters are \(target.map(\.name).joined(separator: ", "))")
    }
}

struct StoreTransferLeader: StoreClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "transfer-leader", abstract: "Transfer leadership to another replica.")

    @OptionGroup var connection: StoreConnectionOptions
    @Argument(help: "Name or id of the member (default: the best candidate).") var member: String?

    func perform(on connection: StoreConnection) async throws {
        var target = "0"
        if let member { target = String(try await connection.member(member).id, radix: 16) }
        let leader: Bytes = try await connection.channel
            .call(AdminService.transferLeadershipPath, Bytes(target.utf8), seconds: 60)
            .mapError { HostError($0.message) }.get()
        let name = try await connection.member(String(decoding: leader, as: UTF8.self)).name
        print("\(name) leads")
    }
}

/// A member that is not in the cluster yet.
private func newMember(_ name: String, _ address: String) throws(HostError) -> ReplicaMember {
    guard let parsed = PeerAddress(address) else {
        throw HostError("bad address \(address): it is HOST:PORT")
    }
    return ReplicaMember(id: 0, name: name, peerHost: parsed.host, peerPort: parsed.port)
}

extension StoreConnection {
    /// Asks for a change of the members. Answers the id that it is about, in hexadecimal digits.
    func change(_ request: MemberRequest) async throws(HostError) -> String {
        switch await channel.call(AdminService.changeMembersPath, request.encoded(), seconds: 60) {
        case .success(let answer): return String(decoding: answer, as: UTF8.self)
        case .failure(let status):
            guard status.code == .unavailable, await hasTakenEffect(request) else {
                throw HostError(status.message)
            }
            return ""
        }
    }

    /// A replica that is removed may exit before it has answered, so this asks the others.
    private func hasTakenEffect(_ request: MemberRequest) async -> Bool {
        let holds: ([Member]) -> Bool
        switch request {
        case .remove(let id): holds = { !$0.contains { $0.id == id } }
        case .set(let wanted):
            holds = {
                Set($0.map(\.name)) == Set(wanted.map(\.name)) && !$0.contains(where: \.isLearner)
            }
        default: return false
        }
        let end: ContinuousClock.Instant = .now + .seconds(5)
        repeat {
            if let members = try? await store.status().members, !members.isEmpty, holds(members) {
                return true
            }
            try? await Task.sleep(for: .milliseconds(200))
        } while .now < end
        return false
    }

    /// The member of this name, number or id.
    func member(_ text: String) async throws -> Member {
        let members = try await store.status().members
        guard let found = MemberReference(text).find(in: members) else {
            throw HostError("there is no member \(text)")
        }
        return found
    }
}
