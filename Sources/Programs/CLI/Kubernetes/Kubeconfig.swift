import Basics
import Documents
import Glibc
import HTTP
import Host
import Objects
import Supervisor

import enum Host.Subprocess

/// One context of kubectl's configuration files.
struct Kubeconfig {
    /// A cluster, user or context. Its paths are relative to the folder of its file.
    private struct Entry {
        var json: JSON = [:]
        var folder: String = "."

        func text(_ key: String) -> String? {
            json[key]?.stringValue.flatMap { $0.isEmpty ? nil : $0 }
        }

        func resolve(_ path: String) -> String { path.hasPrefix("/") ? path : folder + "/" + path }

        /// From `KEY-data`, or from the file that `KEY` names.
        func content(_ key: String) throws -> String? {
            guard let data: String = text(key + "-data") else {
                return try text(key).map { try Files.loadText(resolve($0)) }
            }
            guard case .success(let bytes) = Base64.decode(data) else {
                throw CommandError("kubeconfig: \(key)-data is not base64")
            }
            return String(decoding: bytes, as: UTF8.self)
        }
    }

    /// Without a trailing slash.
    let server: String
    let namespace: String?
    private let cluster: Entry
    private let user: Entry

    /// With several files, the first to define a name wins.
    init(path: String?, context requested: String?) throws {
        var entries: [String: Entry] = [:]
        var current: String? = requested
        for file in try path.map({ [$0] }) ?? Self.defaultPaths() {
            let bytes: Bytes = try Files.loadUTF8(file)
            let json: JSON
            do { json = try YAML.parse(bytes) } catch { throw CommandError("\(file): \(error)") }
            current = current ?? Entry(json: json).text("current-context")
            for section in ["cluster", "user", "context"] {
                for item in json[section + "s"]?.elements ?? [] {
                    let key: String = section + " " + (item["name"]?.stringValue ?? "")
                    let entry = Entry(json: item[section] ?? [:], folder: Files.folder(of: file))
                    if entries[key] == nil { entries[key] = entry }
                }
            }
        }
        guard let name: String = current else {
            throw CommandError("the kubeconfig has no current context; use --context")
        }
        guard let context: Entry = entries["context " + name] else {
            throw CommandError("context \"\(name)\" does not exist in the kubeconfig")
        }
        cluster = entries["cluster " + (context.text("cluster") ?? "")] ?? Entry()
        user = entries["user " + (context.text("user") ?? "")] ?? Entry()
        namespace = context.text("namespace")
        guard let url: String = cluster.text("server") else {
            throw CommandError("context \"\(name)\" names no cluster with a server")
        }
        server = url.hasSuffix("/") ? String(url.dropLast()) : url
    }

    static func variable(_ name: String) -> String? {
        guard let value = unsafe getenv(name) else { return nil }
        let text = unsafe String(cString: value)
        return text.isEmpty ? nil : text
    }

    private static func defaultPaths() throws -> [String] {
        func mayExist(_ path: String) -> Bool { Files.exists(path) || Files.isHidden(path) }
        if let list: String = variable("KUBECONFIG") {
            let paths: [String] = list.split(separator: ":").map(String.init).filter(mayExist)
            guard !paths.isEmpty else { throw CommandError("KUBECONFIG: there is no file \(list)") }
            return paths
        }
        let choices: [String] = [(variable("HOME") ?? "") + "/.kube/config", ".martlet/kubeconfig"]
        guard let path: String = choices.first(where: Files.exists) ?? choices.last(where: mayExist)
        else {
            throw CommandError("no kubeconfig found; set KUBECONFIG to DATA-DIR/kubeconfig")
        }
        return [path]
    }

    func address() throws -> (host: String, port: Int) {
        let parts: [Substring] = server.split(separator: "/")
        guard parts.count == 2, parts[0] == "https:", cluster.text("proxy-url") == nil else {
            throw CommandError("the server must be https://HOST[:PORT], without a proxy: \(server)")
        }
        var host: Substring = parts[1]
        var port: UInt16? = 443
        if !host.hasSuffix("]"), let colon = host.lastIndex(of: ":") {
            port = UInt16(host[colon...].dropFirst())
            host = host[..<colon]
        }
        guard let port else { throw CommandError("\(server) has an invalid port") }
        return (String(host.filter { $0 != "[" && $0 != "]" }), Int(port))
    }

    /// A given token replaces the user's own credentials.
    func credentials(token given: String?) async throws -> (TLSClientOptions, HTTPHeaders) {
        guard let authority: String = try cluster.content("certificate-authority") else {
            throw CommandError("the kubeconfig needs a certificate-authority for \(server)")
        }
        var tls = TLSClientOptions(
            authorityPEM: authority, serverName: cluster.text("tls-server-name"))
        if let given { return (tls, ["authorization": "Bearer " + given]) }
        let plugin: Entry = try await runPlugin()
        if let chain = try user.content("client-certificate")
            ?? plugin.text("clientCertificateData"),
            let key = try user.content("client-key") ?? plugin.text("clientKeyData")
        {
            tls.certificate = TLSCertificate(chainPEM: chain, keyPEM: key)
        }
        var headers: HTTPHeaders = [:]
        if let token = try user.content("tokenFile") ?? user.text("token") ?? plugin.text("token") {
            headers.set("authorization", "Bearer " + token.filter { !$0.isWhitespace })
        }
        if let name: String = user.text("as") { headers.set("impersonate-user", name) }
        for group in user.json["as-groups"]?.elements ?? [] {
            headers.add("impersonate-group", group.stringValue ?? "")
        }
        return (tls, headers)
    }

    /// The status of the ExecCredential that the user's `exec` plugin prints.
    private func runPlugin() async throws -> Entry {
        guard let plugin: JSON = user.json["exec"], let command = plugin["command"]?.stringValue
        else { return Entry() }
        var info: JSON = ["kind": "ExecCredential", "spec": ["interactive": false]]
        info["apiVersion"] = plugin["apiVersion"]
        var arguments: [String] = ["KUBERNETES_EXEC_INFO=\(info)"]
        for item in plugin["env"]?.elements ?? [] {
            let entry = Entry(json: item)
            arguments.append("\(entry.text("name") ?? "")=\(entry.text("value") ?? "")")
        }
        arguments.append(command.contains("/") ? user.resolve(command) : command)
        arguments += (plugin["args"]?.elements ?? []).compactMap(\.stringValue)
        let result = try await Subprocess.run("/usr/bin/env", arguments)
        guard result.status == 0, let status = (try? JSON.parse(result.output))?["status"] else {
            throw CommandError("credential plugin \(command) failed: \(result.errorText)")
        }
        return Entry(json: status)
    }
}
