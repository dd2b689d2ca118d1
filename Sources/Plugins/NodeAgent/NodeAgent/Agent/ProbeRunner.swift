import AgentCore
import Basics
import Documents
import HTTP
import NIOCore
import NIOPosix
import Objects
import PodRuntime
import Streams
import Views

/// Runs the checks of probes and of lifecycle hooks.
struct ProbeRunner: Sendable {
    /// The container that a check is for.
    struct Target: Sendable {
        let container: ContainerDescription
        let id: String
        let podIP: String
        var rule: DialRule = .forObjects
        /// A hook's request only has to be answered, with any status.
        var isHook: Bool = false
    }

    static let withLoopback: DialRule = DialRule(
        exempt: ["127.0.0.0/8", "::1/128"].compactMap { IPNetwork($0) })

    let runtime: any ContainerRuntime
    let group: any EventLoopGroup
    let client: ProbeClient

    init(runtime: any ContainerRuntime, group: any EventLoopGroup) {
        (self.runtime, self.group, client) = (runtime, group, ProbeClient(group: group))
    }

    func run(_ check: Probe.Check, on target: Target, seconds: Int64) async -> ProbeOutcome {
        let invalid = ProbeOutcome(succeeded: false, output: "invalid port")
        switch check {
        case .exec(let command): return await exec(command, target.id, seconds)
        case .http(let scheme, let host, let port, let path, let headers):
            guard let number = Self.number(port, target.container) else { return invalid }
            let request = HTTPProbe(
                host: host.isEmpty ? target.podIP : host, port: number, path: path,
                isTLS: scheme.uppercased() == "HTTPS", headers: headers)
            return await request.run(
                on: client, rule: target.rule, within: .seconds(seconds), isHook: target.isHook)
        case .tcp(let host, let port):
            guard let number = Self.number(port, target.container) else { return invalid }
            return await tcp(host.isEmpty ? target.podIP : host, number, seconds, target.rule)
        case .grpc(let port, let service):
            guard let number = Self.number(port, target.container) else { return invalid }
            return await grpc(target.podIP, number, service: service, timeout: seconds)
        }
    }

    /// A probe's command with the container's literal variables filled in.
    static func expanded(_ check: Probe.Check, _ container: ContainerDescription) -> Probe.Check {
        guard case .exec(let command) = check else { return check }
        let variables: [CoreV1.EnvVar] = CoreV1.Container(container.json).env
        var room: Int = Expansion.bytesMax
        return .exec(
            command.map { word in
                guard room > 0 else { return word }
                let text: String = Expansion.expand(word) { name in
                    variables.last { $0.name == name }?.value
                }
                room -= text.utf8.count
                return text
            })
    }

    static func number(_ port: Probe.Port, _ container: ContainerDescription) -> Int? {
        let number: Int
        switch port {
        case .number(let given): number = given
        case .name(let name):
            let ports: [CoreV1.ContainerPort] = CoreV1.Container(container.json).ports
            number = Int(ports.first { $0.name == name }?.containerPort ?? 0)
        }
        return (1...65_535).contains(number) ? number : nil
    }

    private func exec(_ command: [String], _ id: String, _ timeout: Int64) async -> ProbeOutcome {
        do {
            let result = try await runtime.execSync(
                id, command: command, timeoutMilliseconds: timeout.secondsAsMilliseconds)
            if result.hasTimedOut {
                let text = "command timed out: \"\(command.joined(separator: " "))\" timed out "
                return ProbeOutcome(succeeded: false, output: text + "after \(timeout)s")
            }
            let output = String(result.output.prefix(10_240))
            return ProbeOutcome(succeeded: result.code == 0, output: output)
        } catch {
            return ProbeOutcome(succeeded: false, output: error.message, isError: true)
        }
    }

    private func tcp(_ host: String, _ port: Int, _ timeout: Int64, _ rule: DialRule) async
        -> ProbeOutcome
    {
        do {
            let channel = try await ClientBootstrap(group: group)
                .connectTimeout(.seconds(timeout)).channelInitializer(rule.enforce)
                .connect(addressOrName: host, port: port).get()
            try? await channel.close().get()
            return ProbeOutcome(succeeded: true, output: "")
        } catch {
            let text: String = "dial tcp \(host):\(port): \(ConnectFailure.text(error))"
            return ProbeOutcome(succeeded: false, output: text)
        }
    }
}
