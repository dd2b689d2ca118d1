import Basics
import Objects
package import Reconciling

import struct NIOCore.ByteBuffer

extension Routes {
    /// For each Ingress that a pin closes, whether or not it gets requests.
    ///
    /// - Parameter ports: those of the ingress, and whether they have TLS.
    package func pinWarnings(ports: [Int: Bool]) -> [EventRecord] {
        var violated: [AuthenticationPin.Target: [Bool: AuthenticationPin]] = [:]
        for target in ingresses.pins.values.joined().map(\.target) {
            let text: String =
                "GET \(RequestPath.encoded(target.path)) HTTP/1.1\r\nHost: \(target.host)\r\n\r\n"
            for (port, isTLS) in ports {
                let origin = Origin(
                    Origin.Client("::1"), local: "::1", port: port, isTLS: isTLS,
                    serverName: isTLS ? target.host : nil)
                guard let head = try? RequestHead(ByteBuffer(string: text), from: origin),
                    let choice = try? match(head, from: origin),
                    let pin = pin(against: choice, for: head)
                else { continue }
                violated[target, default: [:]][isTLS] = pin
            }
        }
        guard !violated.isEmpty else { return [] }
        var warnings: [ObjectIdentifier: EventRecord] = [:]
        for (host, rules) in ingresses.hosts.values {
            for (owner, server) in rules.authenticationServers {
                guard let pins = server.pinTarget(guarding: host).flatMap({ violated[$0] }),
                    let pin = ports.count == 1 ? pins.values.first : pins[server.isSecure ?? true]
                else { continue }
                warnings[ObjectIdentifier(owner)] = EventRecord(
                    .warning, "BackendNotFound", pin.advice, about: owner.identity)
            }
        }
        return warnings.values.sorted { $0.regarding < $1.regarding }
    }
}
