import Basics
import Host
import PodRuntime
import Resources
import Testing

@Suite final class NodeLoginTests {
    private let folder: String = "/tmp/martlet-logins-\(UInt64.random(in: .min ... .max))"
    private let start: MonotonicTime = .now()
    private var reports: [String] = []

    init() throws { try Files.makeDirectories(folder) }

    deinit { Files.remove(folder) }

    private func write(_ name: String, _ text: String) throws {
        try Files.write(Bytes(text.utf8), to: "\(folder)/\(name)")
    }

    private func found(_ logins: NodeLogins, _ name: String, after seconds: UInt64 = 0) async throws
        -> [String]
    {
        let image: ImageReference = try #require(ImageReference(name))
        let now: MonotonicTime = start.advanced(milliseconds: seconds * 1_000)
        return await logins.matching(image, now: now) { reports.append($0) }
            .map { "\($0.user):\($0.password)" }
    }

    private func provider(_ script: String, more: String = "") throws -> NodeLogins {
        try write("script", script)
        try write(
            "providers.yaml",
            """
            apiVersion: kubelet.config.k8s.io/v1
            kind: CredentialProviderConfig
            providers:
            - name: sh
              apiVersion: credentialprovider.kubelet.k8s.io/v1
              matchImages: ["*.test"]
              defaultCacheDuration: 1m
              args: [\(folder)/script]
              env: [{name: WHO, value: "o'$x"}]
              \(more)
            """)
        var settings = NodeSettings()
        (settings.providerConfiguration, settings.providerPrograms) = (folder, "/bin")
        return NodeLogins(kubeletRoot: folder, settings: settings)
    }

    @Test(arguments: [
        #"{"auth": "dTpwdw"}"#, #"{"AUTH": "dTpw\ndw==\n", "username": "other"}"#,
        #"{"username": "old", "Username": "u", "Password": "pw", "auth": null}"#,
    ])
    func `Docker's files are read as Go reads them`(entry: String) async throws {
        try write("config.json", #"{"Auths": {"r.test": \#(entry)}}"#)
        let logins = NodeLogins(kubeletRoot: folder, settings: NodeSettings())
        #expect(try await found(logins, "r.test/web") == ["u:pw"])
        #expect(reports == [])
    }

    @Test(arguments: [
        #""auths": {"r.test": {"auth": "hush"}}"#, #""auths": {"r.test": {"password": 1}}"#,
        #""auths": {"r.test": "hush"}"#, #""auths": hush"#, #""credsStore": "pass""#,
        #""auths": {"r.test": {}}, "CredHelpers": {"r.test": "pass"}"#,
        #""auths": {"r.test": {}}"#, #""auths": {"r.test": {"identity_token": "hush"}}"#,
        #""auths": {"r.test": {"RegistryToken": "hush"}}"#,
        #""auths": {"r.test": {"registrytoken": "hush", "username": "u"}}"#,
        #""auths": {"r.test": {"auth": "Omh1c2g="}}"#, #""auths": {"r.test": {"auth": "dTr/"}}"#,
        #""auths": {}, "r.test": {"auth": "dTpwdw=="}"#,
        #""auths": {"r.test/*": {"auth": "dTpwdw=="}}"#,
        #""auths": {"r.test/web:1": {"auth": "dTpwdw=="}}"#,
        #""auths": {"oci://u:hush@r.test": {"auth": "dTpwdw=="}}"#,
        #""auths": {"https://r.test/?hush": {"auth": "dTpwdw=="}}"#,
        #""auths": {"r.test ": {"auth": "dTpwdw=="}}"#, #""auths": {"": {"auth": "dTpwdw=="}}"#,
    ])
    func `What cannot be used is reported with its line`(member: String) async throws {
        try write("config.json", "{\n\(member)}")
        let logins = NodeLogins(kubeletRoot: folder, settings: NodeSettings())
        #expect(try await found(logins, "r.test/web") == [])
        #expect(
            reports.map { $0.contains("config.json: line 2: ") && !$0.contains("hush") } == [true])
    }

    @Test(
        arguments: ["config.json", ".dockercfg"],
        ["a.r.test", "HTTPS://A.R.test/v2/", "https://x:y@a.r.test", "*.r.test/Team", "a*.*.test"])
    func `Every way to name a registry works in both files`(file: String, key: String) async throws
    {
        let entry: String = #"{"\#(key)": {"auth": "dTpwdw==", "email": "e"}}"#
        try write(file, file == ".dockercfg" ? entry : #"{"auths": \#(entry)}"#)
        let logins = NodeLogins(kubeletRoot: folder, settings: NodeSettings())
        #expect(try await found(logins, "a.r.test/team/web") == ["u:pw"])
        #expect(try await found(logins, "r.test/team/web") == [])
        #expect(reports == [])
    }

    @Test(arguments: [("", [":t"]), ("dTo=", [":t"]), ("dTpwdw==", ["u:t", ":t"])])
    func `An identity token is sent without a user name`(auth: String, sent: [String]) async throws
    {
        try write("config.json", #"{"r.test": {"auth": "\#(auth)", "identitytoken": "t"}}"#)
        let image: ImageReference = try #require(ImageReference("r.test/web"))
        let logins: [RegistryLogin] = await NodeLogins(
            kubeletRoot: folder, settings: NodeSettings()
        )
        .matching(image, now: start) { reports.append($0) }
        #expect(logins.map { "\($0.sentUser):\($0.identityToken)" } == sent && reports == [])
    }

    @Test func `Faults beyond the first few are counted`() async throws {
        let entries: [String] = (0..<10).map { #""r\#($0).test": {}"# }
        try write("config.json", "{\(entries.joined(separator: ","))}")
        _ = try await found(NodeLogins(kubeletRoot: folder, settings: NodeSettings()), "web")
        #expect(reports.count == 7 && reports.last?.hasSuffix("4 more cannot be used") == true)
    }

    @Test(arguments: [("Image", "11234"), ("Registry", "11123"), ("Global", "11112")])
    func `A provider's answer is kept as it asks`(type: String, calls: String) async throws {
        let logins: NodeLogins = try provider(
            """
            grep CredentialProviderRequest >>\(folder)/calls
            cat <<END
            {"apiVersion": "credentialprovider.kubelet.k8s.io/v1", "cacheKeyType": "\(type)",
             "kind": "CredentialProviderResponse",
             "auth": {"*.test": {"username": "$WHO", "password": "$(wc -l <\(folder)/calls)"}}}
            END
            """)
        var all: [String] = []
        for name in ["nginx", "a.test/x:1", "a.test/x:2", "a.test/y", "b.test/x"] {
            all += try await found(logins, name)
        }
        all += try await found(logins, "a.test/x", after: 60)
        #expect(all == calls.map { "o'$x:\($0)" })
        #expect(reports == [])
    }

    @Test(arguments: [
        ["echo hush >&2; exit 3", "", "code 3"],
        ["echo hush", "", "no CredentialProviderResponse"],
        ["", "tokenAttributes: {}", "line 10: this key is not supported"],
    ])
    func `A provider's failure is reported without its output`(row: [String]) async throws {
        #expect(try await found(provider(row[0], more: row[1]), "a.test/x") == [])
        #expect(reports.map { $0.contains(row[2]) && !$0.contains("hush") } == [true])
    }
}
