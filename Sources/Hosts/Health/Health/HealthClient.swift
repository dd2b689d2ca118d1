import Basics
package import Credentials
package import HTTP
import Host
package import HostFiles
import KubernetesClient
import NIOCore
import NIOPosix

/// A joined host's questions to the `HealthExaminer` of its servers.
package struct HealthClient: Sendable {
    private let servers: KnownServers
    private let tls: TLSClientOptions
    private let channel: GRPCChannel?

    /// The periodic questions share the connection of `channel`.
    package init(_ servers: KnownServers, tls: TLSClientOptions, sharing channel: GRPCChannel?) {
        self.servers = servers
        self.tls = tls
        self.channel = channel
    }

    /// What each server says.
    package func reports() async -> [(server: ServerAddress, Result<HealthReport, any Error>)] {
        await askEach(servers.all) { try await Self.ask(.report, on: $0, seconds: 20) }
    }

    func peers() async throws -> [ProbePeer] {
        guard let connection = await channel?.currentConnection() else {
            throw HostError("no server answers")
        }
        return try await Self.ask(.peers, on: connection)
    }

    func clock() async -> ClockWatch.Reading? {
        guard let connection = await channel?.currentConnection() else { return nil }
        return try? await Self.clock(on: connection)
    }

    /// Leaves out the servers that do not answer. Nil if there are some, and none answers.
    func clocks(except own: String) async -> [ClockWatch.Reading]? {
        let others = servers.all.filter { !["", own].contains($0.name) }
        let answers = await askEach(others) { try await Self.clock(on: $0) }
        let readings: [ClockWatch.Reading] = answers.compactMap { try? $1.get() }
        return readings.isEmpty && !others.isEmpty ? nil : readings
    }

    private static func clock(on connection: HTTPClientConnection) async throws
        -> ClockWatch.Reading
    {
        let sent = WallTime.now()
        let answer: HealthExaminer.Time = try await ask(.time, on: connection)
        return ClockWatch.Reading(
            server: answer.server, time: WallTime(microseconds: answer.microseconds), sent: sent,
            received: .now())
    }

    /// Asks all at once. The answers are sorted by the servers' names.
    private func askEach<Answer: Sendable>(
        _ servers: [ServerAddress],
        _ ask: @escaping @Sendable (HTTPClientConnection) async throws -> Answer
    ) async -> [(ServerAddress, Result<Answer, any Error>)] {
        // A connection attempt cannot be cancelled, and must not hold up the agent's stop.
        let (answers, sink) = AsyncStream<(ServerAddress, Result<Answer, any Error>)>.makeStream()
        for server in servers {
            let task = Task {
                let connection = try await HTTPClientConnection.connect(
                    host: server.host, port: Int(server.port), tls: tls,
                    group: channel?.eventLoop ?? MultiThreadedEventLoopGroup.singleton.next())
                defer { connection.close() }
                return try await ask(connection)
            }
            Task { sink.yield((server, await task.result)) }
        }
        var all: [(ServerAddress, Result<Answer, any Error>)] = []
        for await answer in answers.prefix(servers.count) { all.append(answer) }
        return all.sorted { $0.0.name < $1.0.name }
    }

    private static func ask<Answer: Decodable>(
        _ route: HealthExaminer.Route, on connection: HTTPClientConnection, seconds: Int = 3
    ) async throws -> Answer {
        let response = try await KubernetesClient(connection, within: .seconds(seconds))
            .send(HTTPClientRequest(target: route.rawValue), [])
        guard response.status == 200 else {
            throw HostError("HTTP status \(response.status)")
        }
        return try JoinCoding.decode(response.body) as Answer
    }
}
