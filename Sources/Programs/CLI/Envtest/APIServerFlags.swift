import APIServer
import Basics
import Configuration
package import Host
import HostFiles
package import Server

/// The server that kube-apiserver's flags describe, and remarks for the log.
package struct APIServerFlags {
    package static let nodesVariable: String = "MARTLET_ENVTEST_NODES"

    private static let handled: [String] = [
        "bind-address", "cert-dir", "client-ca-file", "disable-admission-plugins",
        "enable-admission-plugins", "etcd-cafile", "etcd-certfile", "etcd-keyfile", "etcd-servers",
        "secure-port", "service-account-signing-key-file", "service-cluster-ip-range",
        "tls-cert-file", "tls-private-key-file",
    ]
    /// Of the flags that `martlet up` has too.
    private static let accessPrefixes: [String] = [
        "anonymous-auth", "audit-", "authentication-", "authorization-", "oidc-",
    ]
    /// The only value of each that is supported.
    private static let fixed: [String: String] = [
        "allow-privileged": "true", "etcd-prefix": "/registry", "insecure-port": "0",
        "service-node-port-range": "30000-32767",
    ]
    /// Flags that change nothing, and why.
    private static let ignored: [String: String] = [
        "advertise-address": "the Service kubernetes has no endpoints",
        "api-audiences": "the API's audience is the in-cluster issuer",
        "enable-aggregator-routing": "requests always go to endpoints",
        "enable-priority-and-fairness": "priority levels always apply",
        "feature-gates": "Martlet has no feature gates",
        "max-mutating-requests-inflight": "priority levels limit requests",
        "max-requests-inflight": "priority levels limit requests",
        "logtostderr": "the log always goes there",
        "profiling": "there are no Go profiles",
        "request-timeout": "the server's own limit applies",
        "runtime-config": "the served APIs are fixed",
        "service-account-issuer": "tokens name the in-cluster issuer",
        "service-account-key-file": "the signing key verifies tokens",
        "storage-media-type": "objects are stored as JSON",
        "v": "the log has one level",
        "vmodule": "the log has one level",
        "watch-cache": "the cache is always on",
    ]
    /// Given without a value, these are on.
    private static let switches: Set<String> = [
        "allow-privileged", "anonymous-auth", "enable-aggregator-routing",
        "enable-priority-and-fairness", "logtostderr", "profiling", "watch-cache",
    ]

    static var help: String {
        let names: [String] = handled + accessPrefixes.map { $0.hasSuffix("-") ? $0 + "*" : $0 }
        let lines: [String] =
            names.map { "  --" + $0 } + ignored.map { "  --\($0) is ignored: \($1)" }
        // envtest would ask for an insecure port if it found that flag.
        let values: [String] = fixed.filter { $0.key != "insecure-port" }
            .map { "  --\($0) must be \($1)" }
        return (lines + values).sorted().joined(separator: "\n")
    }

    package let process: TestServerProcess
    package let remarks: [String]

    /// Throws for a flag or value that would have no effect, unless a remark says so.
    package init(arguments: [String], environment: [String: String]) throws(HostError) {
        let given: Given = try Given(arguments)
        var remarks: [String] = []
        for name in given.values.keys.sorted() {
            if let reason: String = Self.ignored[name] {
                remarks.append("--\(name) is ignored: \(reason)")
            } else if let only: String = Self.fixed[name] {
                guard given[name] != only else { continue }
                throw HostError("--\(name) can only be \(only), not \(given[name] ?? "")")
            }
        }
        var process: TestServerProcess = try Self.server(given)
        process.disabledAdmission = try Self.disabledAdmission(given, &remarks)
        process.access = try Self.access(given)
        if let text: String = environment[Self.nodesVariable], !text.isEmpty {
            let most: Int = ClusterShape.simulatedNodesMax
            guard let count = Int(text), (0...most).contains(count) else {
                throw HostError("\(Self.nodesVariable) is 0 to \(most), not \(text)")
            }
            process.nodeCount = count
        }
        (self.process, self.remarks) = (process, remarks)
    }

    private static func isAccessFlag(_ name: String) -> Bool {
        accessPrefixes.contains { name.hasPrefix($0) }
    }

    private static func server(_ given: Given) throws(HostError) -> TestServerProcess {
        let store = ExternalStore(
            endpoints: given.list("etcd-servers"), authorityPath: given["etcd-cafile"],
            certificatePath: given["etcd-certfile"], keyPath: given["etcd-keyfile"])
        guard !store.endpoints.isEmpty else { throw HostError("--etcd-servers is needed") }
        let base: String? = given["cert-dir"].map { $0 + "/apiserver" }
        guard let certificate: String = given["tls-cert-file"] ?? base.map({ $0 + ".crt" }),
            let key: String = given["tls-private-key-file"] ?? base.map({ $0 + ".key" })
        else {
            throw HostError(
                "--cert-dir, or --tls-cert-file and --tls-private-key-file, is needed")
        }
        var process = TestServerProcess(store: store, certificatePath: certificate, keyPath: key)
        process.clientAuthorityPath = given["client-ca-file"]
        process.tokenKeyPath = given["service-account-signing-key-file"]
        if let host: String = given["bind-address"] {
            guard IPAddress(host) != nil else {
                throw HostError("--bind-address: \(host) is not an IP address")
            }
            process.host = host
        }
        if let text: String = given["secure-port"] {
            guard let port = UInt16(text), port > 0 else {
                throw HostError("--secure-port is 1 to 65535, not \(text)")
            }
            process.port = Int(port)
        }
        if let text: String = given["service-cluster-ip-range"] {
            let (ipv4, ipv6) = NetworkOptions.families(of: text)
            guard NetworkOptions.serviceRange(ipv4) != nil,
                ipv6.map({ IPv6Ranges.serviceRange($0) != nil }) ?? true
            else {
                throw HostError(
                    "--service-cluster-ip-range is an IPv4 range of /12 to /28, which an IPv6"
                        + " range may follow, not \(text)")
            }
            process.serviceRange = text
        }
        return process
    }

    private static func disabledAdmission(
        _ given: Given, _ remarks: inout [String]
    ) throws(HostError) -> Set<AdmissionSwitch> {
        let disabled: [String] = given.list("disable-admission-plugins")
        for name in given.list("enable-admission-plugins") {
            guard !disabled.contains(name) else {
                throw HostError("the admission plugin \(name) is both enabled and disabled")
            }
            guard AdmissionSwitch(rawValue: name) != nil || AdmissionSwitch.alwaysOn.contains(name)
            else { throw HostError("--enable-admission-plugins: Martlet has no \(name)") }
        }
        for name in disabled where AdmissionSwitch(rawValue: name) == nil {
            guard !AdmissionSwitch.alwaysOn.contains(name) else {
                throw HostError("--disable-admission-plugins: \(name) cannot be turned off")
            }
            remarks.append("--disable-admission-plugins: Martlet has no \(name)")
        }
        return Set(disabled.compactMap(AdmissionSwitch.init))
    }

    private static func access(_ given: Given) throws(HostError) -> AccessOptions {
        let flags: [GivenFlag] = given.values.filter { isAccessFlag($0.key) }.flatMap {
            name, values in
            (name == "authorization-mode" ? [values.joined(separator: ",")] : values)
                .map { GivenFlag(name: name, value: $0) }
        }
        do {
            return try HostConfiguration.resolve(.server, flags).specification.kubernetes.access
        } catch {
            throw HostError("\(error)")
        }
    }

    /// The flags by name. A value follows `=` or is the next argument, and a flag may be repeated.
    private struct Given {
        private(set) var values: [String: [String]] = [:]

        init(_ arguments: [String]) throws(HostError) {
            // envtest's older templates leave empty arguments.
            var rest: ArraySlice<String> = arguments.filter { !$0.isEmpty }[...]
            while let argument: String = rest.popFirst() {
                let parts: [Substring] = argument.drop { $0 == "-" }
                    .split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                let name = String(parts[0])
                guard argument.hasPrefix("-"), !name.isEmpty else {
                    throw HostError("\(argument) is not a flag")
                }
                guard
                    handled.contains(name) || isAccessFlag(name) || ignored[name] != nil
                        || fixed[name] != nil
                else { throw HostError("--\(name) is not supported; --help lists the flags") }
                let attached: String? = parts.count == 2 ? String(parts[1]) : nil
                guard let value = attached ?? (switches.contains(name) ? "true" : rest.popFirst())
                else { throw HostError("--\(name) needs a value") }
                if !value.isEmpty { values[name, default: []].append(value) }
            }
        }

        subscript(name: String) -> String? { values[name]?.last }

        func list(_ name: String) -> [String] {
            (values[name] ?? []).flatMap { $0.split(separator: ",").map(String.init) }
        }
    }
}
