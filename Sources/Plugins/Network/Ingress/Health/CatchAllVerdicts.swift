import Basics
import IngressRoutes
import Objects
import Reconciling
import Streams

/// Keeps the latest verdict of a `CatchAllTrial` for each guarded Ingress, for all event loops.
final class CatchAllVerdicts: Sendable {
    /// What a verdict is about. Any change of it calls for a new trial.
    struct Subject: Sendable, Equatable {
        let guarded: RouteName
        let url: String
        let catchAll: RouteName

        init(guarded: RouteName, server: ForwardAuthentication.Server, catchAll: RouteName) {
            self.guarded = RouteName(namespace: guarded.namespace, ingress: guarded.ingress)
            url = (server.url?.authority ?? "") + String(decoding: server.path, as: UTF8.self)
            self.catchAll = catchAll
        }
    }

    struct Entry: Sendable {
        let subject: Subject
        let verdict: CatchAllTrial.Verdict
        /// The stranger's question, which shows later whether the same rule still gets it.
        let question: RequestHead
        let origin: Origin
        let expiry: MonotonicTime = .now().advanced(milliseconds: 10_000)
    }

    private let entries: Locked<[RouteName: Entry]> = Locked([:])

    /// Nil if a trial is due.
    func verdict(on subject: Subject) -> CatchAllTrial.Verdict? {
        let entry: Entry? = entries.withLock { $0[subject.guarded] }
        return entry.flatMap { $0.subject == subject && .now() < $0.expiry ? $0.verdict : nil }
    }

    func record(_ entry: Entry) { entries.withLock { $0[entry.subject.guarded] = entry } }

    /// The warnings that still apply to these routes. Forgets all other verdicts that have expired.
    func warnings(for routes: Routes) -> [EventRecord] {
        let suspects: [RouteName: Entry] = entries.withLock {
            $0.filter { $0.value.verdict != .server }
        }
        var found: [RouteName: EventRecord] = [:]
        for rules in suspects.isEmpty ? [] : Array(routes.ingresses.hosts.values.values) {
            for (owner, server) in rules.authenticationServers {
                let name = RouteName(namespace: owner.namespace, ingress: owner.identity.name)
                guard found[name] == nil, let entry: Entry = suspects[name],
                    let route: RouteName = routes.catchAll(
                        answering: entry.question, to: server, from: entry.origin),
                    entry.subject == Subject(guarded: name, server: server, catchAll: route)
                else { continue }
                found[name] = Self.warning(entry, about: owner)
            }
        }
        let (now, warned): (MonotonicTime, Set<RouteName>) = (.now(), Set(found.keys))
        entries.withLock { $0 = $0.filter { now < $0.value.expiry || warned.contains($0.key) } }
        return found.values.sorted { $0.regarding < $1.regarding }
    }

    private static func warning(_ entry: Entry, about owner: RouteOwner) -> EventRecord {
        let message: String =
            "auth-url \"\(entry.subject.url)\" is answered by that host's rule for all paths, whose"
            + " backend cannot be told from an ordinary site, so the route is closed. Add the"
            + " authentication server's rule for this path, or name its Service in auth-url"
        return EventRecord(.warning, "BackendNotFound", message, about: owner.identity)
    }
}
