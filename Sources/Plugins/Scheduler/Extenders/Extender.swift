import Basics
import Documents
import FoundationEssentials
import HTTP
import Host
import NIOCore
import NIOPosix
import Streams

/// An HTTP server that takes part in scheduling.
final class Extender: Sendable {
    enum Verb: String, Sendable, CaseIterable { case filter, prioritize, preempt, bind }

    let url: String
    let paths: [Verb: String]
    let weight: Int
    let isIgnorable: Bool
    /// It is sent the names of nodes instead of the objects.
    let cachesNodes: Bool
    /// If there are any, only pods that request one of them are sent.
    let managedResources: [String]
    let ignoredResources: [String]
    private let backend: Backend
    private let tls: BackendTLS?
    private let timeoutMilliseconds: UInt64
    private let client: Locked<BackendClient?> = Locked(nil)
    /// After a failed connection, calls fail at once for as long as that attempt took.
    /// Otherwise every pod in line would wait for its own timeout.
    private let outage: Locked<(until: MonotonicTime, error: SchedulerError)?> = Locked(nil)

    init(_ entry: Setting) throws {
        try entry.allow([
            "urlPrefix", "filterVerb", "prioritizeVerb", "preemptVerb", "bindVerb", "weight",
            "enableHTTPS", "tlsConfig", "httpTimeout", "nodeCacheCapable", "managedResources",
            "ignorable",
        ])
        url = try entry["urlPrefix"].text()
        guard var parts = URLComponents(string: url), let host: String = parts.host, !host.isEmpty,
            parts.scheme == "http" || parts.scheme == "https", parts.user == nil,
            parts.query == nil, (1...65535).contains(parts.port ?? 80)
        else { throw entry["urlPrefix"].error("must have the form http[s]://HOST[:PORT][/PATH]") }
        let isSecure: Bool = parts.scheme == "https"
        if try entry["enableHTTPS"].flag(), !isSecure {
            throw entry["enableHTTPS"].error("needs an https urlPrefix")
        }
        backend = .address(
            host: host.filter { $0 != "[" && $0 != "]" }, port: parts.port ?? (isSecure ? 443 : 80))
        let options: BackendTLS = try Self.tls(entry["tlsConfig"])
        tls = isSecure ? options : nil
        let prefix: String = parts.path.hasSuffix("/") ? parts.path : parts.path + "/"
        var found: [Verb: String] = [:]
        for verb in Verb.allCases {
            let name: String = try entry[verb.rawValue + "Verb"].text(or: "")
            parts.path = prefix + name
            if !name.isEmpty { found[verb] = parts.percentEncodedPath }
        }
        paths = found
        weight = found[.prioritize] == nil ? 0 : try entry["weight"].number(1...1_000_000)
        isIgnorable = try entry["ignorable"].flag()
        cachesNodes = try entry["nodeCacheCapable"].flag()
        timeoutMilliseconds = try entry["httpTimeout"].milliseconds(or: 5000)
        let managed: [Setting] = try entry["managedResources"].items(["name", "ignoredByScheduler"])
        for item in managed where try !item["name"].text().contains("/") {
            throw item["name"].error("must be an extended resource, such as example.com/gpu")
        }
        managedResources = try managed.map { try $0["name"].text() }
        ignoredResources = try managed.filter { try $0["ignoredByScheduler"].flag() }
            .map { try $0["name"].text() }
    }

    private static func tls(_ config: Setting) throws -> BackendTLS {
        try config.allow([
            "insecure", "serverName", "certFile", "keyFile", "caFile", "certData", "keyData",
            "caData",
        ])
        func pem(_ name: String) throws -> String? {
            let (data, file): (Setting, Setting) = (config[name + "Data"], config[name + "File"])
            if data.exists {
                guard case .success(let bytes) = Base64.decode(try data.text()) else {
                    throw data.error("is not Base64")
                }
                return String(decoding: bytes, as: UTF8.self)
            }
            guard file.exists else { return nil }
            let path: String = try file.text()
            guard let bytes = try? Files.read(path) else {
                throw file.error("cannot read \(file.json)")
            }
            do throws(ConfigurationError) { return try UserFile.text(bytes) } catch {
                throw file.error("\(file.json): \(error)")
            }
        }
        let (chain, key): (String?, String?) = try (pem("cert"), pem("key"))
        guard (chain == nil) == (key == nil) else {
            throw config.error("needs both a certificate and its key")
        }
        let name: String = try config["serverName"].text(or: "")
        return BackendTLS(
            authorityPEM: try pem("ca"), serverName: name.isEmpty ? nil : name,
            certificate: chain.map { TLSCertificate(chainPEM: $0, keyPEM: key ?? "") },
            verifies: try !config["insecure"].flag())
    }

    func post(_ body: JSON, to path: String) async throws(SchedulerError) -> JSON {
        let start: MonotonicTime = .now()
        if let last = outage.withLock({ $0 }), start < last.until { throw last.error }
        let pool: BackendClient = client.withLock { client in
            let made = client ?? BackendClient(group: MultiThreadedEventLoopGroup.singleton)
            client = made
            return made
        }
        let request = HTTPClientRequest(
            method: "POST", target: path,
            headers: ["content-type": "application/json", "user-agent": "kube-scheduler (martlet)"])
        let response: HTTPClientResponse
        do {
            response = try await pool.call(
                request, body: body.bytes(), to: backend, tls: tls,
                timeoutMilliseconds: timeoutMilliseconds)
        } catch {
            let (end, failure) = (MonotonicTime.now(), SchedulerError(description: "\(error)"))
            let until: MonotonicTime = end.advanced(milliseconds: end.milliseconds(since: start))
            outage.withLock { $0 = (until, failure) }
            throw failure
        }
        guard response.status == 200 else {
            throw SchedulerError(description: "HTTP status \(response.status)")
        }
        guard let reply: JSON = try? JSON.parse(response.body) else {
            throw SchedulerError(description: "the response is not JSON")
        }
        if let problem: String = reply[anyCase: "Error"].stringValue, !problem.isEmpty {
            throw SchedulerError(description: problem)
        }
        return reply
    }
}
