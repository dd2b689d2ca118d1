import Basics
import Credentials
import Documents
package import HTTP
package import HostFiles
import Kinds
import Logging
import ObjectCache
import Objects
import Pipeline
import Store
import Streams

/// Tells a host that has moved from a second machine with the same data directory.
///
/// Both come with the right secret and a new address. Only for a clone does the host still answer
/// from the address at which it last registered.
package struct CloneGuard: Sendable {
    /// Opens the tunnel to a node's agent; nil if that is not connected.
    package typealias Tunnels = @Sendable (_ node: String) async -> HTTPClientConnection?

    private static let path: String = "/martlet/host/address"
    /// Two agents take one tunnel from each other many times within this.
    private static let patienceMilliseconds: UInt64 = 3_000

    let hosts: HostRegistry
    let tunnels: Tunnels
    let log: Logger
    private var store: any Store { hosts.pipeline.cache.store }

    static func key(_ name: String) -> Bytes { Bytes("/martlet/host-addresses/\(name)".utf8) }

    /// In an agent's tunnel: says from which address the host works.
    package struct Answer: HTTPHandler {
        private let address: IPAddress?
        private let next: any HTTPHandler

        package init(_ host: HostSettings?, next: any HTTPHandler) {
            (address, self.next) = (host?.identity.address, next)
        }

        package func handle(
            _ head: HTTPRequestHead, _ stream: any HTTPServerStream
        ) -> any HTTPRequestReceiver {
            guard head.path == path, let address else { return next.handle(head, stream) }
            return AsyncHTTPHandler(bodyBytesMax: 0) { _, writer in
                writer.respond(status: 200, body: Bytes("\(address)".utf8))
            }.handle(head, stream)
        }
    }

    /// Throws a conflict and records an event if the host is a clone.
    func check(_ host: HostIdentity) async throws {
        guard let known: String = try await address(of: host), known != "\(host.address)",
            try await hosts.isHolder(host), try await !isReused(known, of: host),
            await isRunning(host, at: known)
        else { return }
        let finding: String =
            "the machine at \(host.address) is a clone of \(host.name), which runs at \(known)"
        log.warning("refused: \(finding)")
        do { try await report(finding, host) } catch let error as APIError where error.code == 409 {
            // An earlier start of this clone has left the event.
        } catch {
            log.warning("cannot record the event: \(error)")
        }
        throw rejection(
            409,
            "\(finding); to replace that host, stop it first; to add this one, join with an empty"
                + " data directory and another --node-name")
    }

    /// Remembers the address of a host that has registered. A full store must not keep it out.
    func note(_ host: HostIdentity) async {
        let own: String = "\(host.address)"
        do {
            guard try await address(of: host) != own else { return }
            let key: Bytes = Self.key(host.name)
            try await store.apply([.put(key: key, value: Bytes(own.utf8), lease: 0)])
        } catch {
            log.warning("cannot record the address of \(host.name): \(error)")
        }
    }

    private func address(of host: HostIdentity) async throws -> String? {
        try await store.record(Self.key(host.name)).map {
            String(decoding: $0.value, as: UTF8.self)
        }
    }

    /// A witness is known only by its open port, which another host at its old address has too.
    private func isReused(_ address: String, of host: HostIdentity) async throws -> Bool {
        guard host.isWitness == true else { return false }
        return try await store.records(under: Self.key("")).contains {
            $0.key != Self.key(host.name) && $0.value == Bytes(address.utf8)
        }
    }

    private func isRunning(_ host: HostIdentity, at address: String) async -> Bool {
        // A witness has no agent, and no other port than that of its replica.
        if host.isWitness == true {
            return await ServerAddress(name: host.name, host: address, port: host.storePort + 1)
                .isListening()
        }
        let found: Bool? = try? await withTimeout(milliseconds: Self.patienceMilliseconds) {
            while true {
                let answer: HTTPClientResponse? = try? await tunnels(host.name)?.request(
                    HTTPClientRequest(method: "POST", target: Self.path),
                    bodyBytesMax: 4096)
                if answer?.body == Bytes(address.utf8) { return true }
                try await Task.sleep(for: .milliseconds(20))
            }
        }
        return found == true
    }

    private func report(_ finding: String, _ host: HostIdentity) async throws {
        let now: JSON = .string(WallTime.now().rfc3339)
        let name: JSON = .string(host.name)
        let event: JSON = [
            "apiVersion": "v1", "kind": "Event",
            "metadata": ["name": .string("\(host.name).clone-\(host.address.bytes.hex)")],
            // As in a kubelet's events, the name stands for the uid.
            "involvedObject": ["apiVersion": "v1", "kind": "Node", "name": name, "uid": name],
            "type": "Warning", "reason": "CloneRefused", "message": .string(finding), "count": 1,
            "source": ["component": "martlet-join"], "firstTimestamp": now, "lastTimestamp": now,
        ]
        _ = try await hosts.pipeline.create(
            .event, event, namespace: "default", HostRegistry.system)
    }
}
