import Basics
import IngressRoutes
import Kinds
import Objects
import PKI
import Reconciling
import Store
import Views

/// Follows the Secrets that Ingresses name, each by its key, for certificates and passwords.
actor SecretTracker {
    private struct Entry {
        let task: Task<Void, Never>
        var isLoaded = false
        var revision: Int64?
        var certificate: ServerCertificate?
        var passwords: PasswordFile?
        var problem: (reason: String, text: String)?
    }

    private struct Uses: Equatable {
        var certificates: [NamespaceRoutes.CertificateUse] = []
        var logins: [NamespaceRoutes.LoginUse] = []

        var secrets: Set<ObjectReference> {
            Set(certificates.map(\.secret) + logins.map(\.login.secret))
        }
    }

    private let watcher: ObjectWatcher
    private let selector: CertificateSelector
    private var namespaces: [String: Uses] = [:]
    private let passwords: PasswordFiles
    private var entries: [ObjectReference: Entry] = [:]
    private var isPublicationDue = false
    private var published = HostTable<ServerCertificate>()
    private(set) var warnings: [EventRecord] = []

    init(watcher: ObjectWatcher, proxy: Proxy) {
        self.watcher = watcher
        selector = proxy.certificates
        passwords = proxy.passwords
    }

    /// Whether the first read of every Secret has ended.
    var isLoaded: Bool { !isPublicationDue && entries.values.allSatisfy(\.isLoaded) }

    /// Called before the proxy gets these routes, so that their clients wait for the Secrets.
    func follow(_ results: [NamespaceRoutes]) {
        for routes in results {
            let old: Uses = namespaces[routes.namespace] ?? Uses()
            let new = Uses(certificates: routes.certificates, logins: routes.logins)
            guard new != old else { continue }
            namespaces[routes.namespace] = new == Uses() ? nil : new
            selector.expect(new.certificates.flatMap(\.hosts))
            let wanted: Set<ObjectReference> = new.secrets
            for secret in old.secrets.subtracting(wanted) {
                entries.removeValue(forKey: secret)?.task.cancel()
            }
            for secret in wanted where entries[secret] == nil {
                entries[secret] = Entry(task: Task { await track(secret) })
            }
            publishSoon()
        }
    }

    func stop() {
        for entry in entries.values { entry.task.cancel() }
        (entries, namespaces) = ([:], [:])
    }

    private func track(_ secret: ObjectReference) async {
        await watcher.follow(secret) { stored in
            try load(stored, as: secret)
        } fail: { error in
            entries[secret]?.isLoaded = true
            entries[secret]?.problem = ("InvalidSecret", "cannot be read: \(error)")
            entries[secret]?.revision = nil
            publishSoon()
        }
    }

    /// An invalid update leaves the previous certificate in use.
    private func load(_ stored: KeyValue?, as secret: ObjectReference) throws {
        guard !Task.isCancelled, var entry = entries[secret],
            entry.revision != stored?.modRevision ?? 0
        else { return }
        entry.isLoaded = true
        entry.revision = stored?.modRevision ?? 0
        if let stored {
            let object = try Object.decode(stored)
            entry.passwords = PasswordFile(CoreV1.Secret(object.json))
            do {
                let certificate = try ServerCertificate(CoreV1.Secret(object.json))
                let invalidity = CertificatePair.invalidity(certificate.chainPEM, at: .now())
                entry.certificate = certificate
                entry.problem = invalidity.map { ("InvalidSecret", "has a certificate that \($0)") }
            } catch {
                entry.problem = ("InvalidSecret", "is invalid: \(error.reason)")
            }
        } else {
            entry.certificate = nil
            entry.passwords = nil
            entry.problem = ("SecretNotFound", "not found")
        }
        entries[secret] = entry
        publishSoon()
    }

    /// Many Secrets that load together cost one publication.
    private func publishSoon() {
        guard !isPublicationDue else { return }
        isPublicationDue = true
        Task {
            try? await Task.sleep(for: .milliseconds(10))
            publish()
        }
    }

    private func publish() {
        isPublicationDue = false
        let uses = namespaces.values.flatMap(\.certificates).sorted { $0.owner.precedes($1.owner) }
        var table = HostTable<ServerCertificate>()
        warnings = []
        for use in uses {
            guard let entry = entries[use.secret] else { continue }
            for host in use.hosts where table.values[host] == nil {
                table.values[host] = entry.certificate
            }
            guard let problem = entry.problem else { continue }
            let message = "TLS Secret \"\(use.secret.name)\" \(problem.text)"
            warnings.append(
                EventRecord(.warning, problem.reason, message, about: use.owner.identity))
        }
        var expected = HostTable<Void>()
        // While an Ingress moves to another Secret, its hosts keep their certificates.
        for use in uses where entries[use.secret]?.isLoaded == false {
            for host in use.hosts where table.values[host] == nil {
                table.values[host] = published.values[host]
                expected.values[host] = ()
            }
        }
        published = table
        selector.update(table, expecting: expected)
        let files: [ObjectReference: PasswordFile?] =
            entries.filter(\.value.isLoaded).mapValues(\.passwords)
        passwords.withLock { $0 = files }
        for use in namespaces.values.flatMap(\.logins) {
            let login: RoutePolicy.Login = use.login
            guard entries[login.secret]?.isLoaded == true else { continue }
            let file = entries[login.secret]?.passwords
            guard let problem = file == nil ? "not found" : file?.problem(for: login) else {
                continue
            }
            let reason = file == nil ? "SecretNotFound" : "InvalidSecret"
            let message = "password Secret \"\(login.secret.name)\" \(problem)"
            warnings.append(EventRecord(.warning, reason, message, about: use.owner.identity))
        }
    }
}
