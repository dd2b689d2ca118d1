public import Documents
import Objects

/// A probe with upstream's defaults.
public struct Probe: Sendable, Hashable {
    public enum Kind: String, Sendable, Hashable, CaseIterable {
        case startup = "Startup"
        case liveness = "Liveness"
        case readiness = "Readiness"
    }

    public enum Check: Sendable, Hashable {
        case exec([String])
        case http(scheme: String, host: String, port: Port, path: String, headers: [Header])
        case tcp(host: String, port: Port)
        case grpc(port: Port, service: String)
    }

    public enum Port: Sendable, Hashable {
        case number(Int)
        /// A named port of the container.
        case name(String)

        init(_ json: JSON?) {
            if let text = json?.stringValue {
                self = Int(text).map(Port.number) ?? .name(text)
            } else {
                self = .number(Int(json?.intValue ?? 0))
            }
        }
    }

    public struct Header: Sendable, Hashable {
        public var name: String
        public var value: String
    }

    public var check: Check
    public var initialDelaySeconds: Int64
    public var periodSeconds: Int64
    public var timeoutSeconds: Int64
    public var successThreshold: Int64
    public var failureThreshold: Int64
    /// Replaces the pod's grace period when this probe stops the container.
    public var graceSeconds: Int64?

    public init?(_ json: JSON) {
        guard let check = Check(json) else { return nil }
        self.check = check
        initialDelaySeconds = json["initialDelaySeconds"]?.intValue ?? 0
        periodSeconds = max(1, json["periodSeconds"]?.intValue ?? 10)
        timeoutSeconds = max(1, json["timeoutSeconds"]?.intValue?.boundedSeconds ?? 1)
        successThreshold = max(1, json["successThreshold"]?.intValue ?? 1)
        failureThreshold = max(1, json["failureThreshold"]?.intValue ?? 3)
        graceSeconds = json["terminationGracePeriodSeconds"]?.intValue?.boundedSeconds
    }
}

extension Probe.Check {
    /// Whether it goes to a host of its own choice, and not to its pod.
    public var namesHost: Bool {
        switch self {
        case .http(_, let host, _, _, _), .tcp(let host, _): !host.isEmpty
        case .exec, .grpc: false
        }
    }

    /// Also reads the actions of lifecycle hooks, which are written the same way.
    public init?(_ json: JSON) {
        if let exec = json["exec"] {
            self = .exec((exec["command"]?.elements ?? []).compactMap(\.stringValue))
        } else if let http = json["httpGet"] {
            let headers = (http["httpHeaders"]?.elements ?? []).map {
                Probe.Header(
                    name: $0["name"]?.stringValue ?? "", value: $0["value"]?.stringValue ?? "")
            }
            self = .http(
                scheme: http["scheme"]?.stringValue ?? "HTTP",
                host: http["host"]?.stringValue ?? "", port: Probe.Port(http["port"]),
                path: http["path"]?.stringValue ?? "/", headers: headers)
        } else if let tcp = json["tcpSocket"] {
            self = .tcp(host: tcp["host"]?.stringValue ?? "", port: Probe.Port(tcp["port"]))
        } else if let grpc = json["grpc"] {
            self = .grpc(
                port: Probe.Port(grpc["port"]), service: grpc["service"]?.stringValue ?? "")
        } else {
            return nil
        }
    }
}
