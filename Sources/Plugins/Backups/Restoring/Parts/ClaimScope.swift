import AgentCore
import Documents
import Kinds
package import Objects
import Rewinding
import Views

/// Decides whether claims can go back by themselves, while the rest of their namespace stays. It is
/// pure.
///
/// The result is whole if it covers all claims of their pods and of those pods' StatefulSets, and
/// the Secrets of those pods are still the saved ones.
package struct ClaimScope {
    /// The kinds that it looks at.
    static let kinds: [ResourceKind] = [
        .pod, .deployment, .statefulSet, .daemonSet, .job, .cronJob, .secret,
    ]

    private let saved: [Object]
    private let present: [Object]
    private let claims: Set<String>

    /// - Parameter claims: the names of the namespace's claims that backups hold, then or now.
    package init(saved: [Object], present: [Object], claims: Set<String>) {
        (self.saved, self.present, self.claims) = (saved, present, claims)
    }

    /// The claims that have to go back with the restored ones, and are not among them.
    package func missingClaims(beside restored: Set<String>) -> [String] {
        let needed = Set(users(of: restored).flatMap(claims(of:)))
        return needed.subtracting(restored).sorted()
    }

    /// Whether a saved pod or workload mounts this claim, or would if it had more members.
    package func isUsedBySaved(_ claim: String) -> Bool {
        saved.contains { $0.kind != .secret && !$0.hasFinished && claims(of: $0).contains(claim) }
    }

    /// The Secrets that the users of these claims name, and whose data is not the saved one.
    package func changedSecrets(of restored: Set<String>) -> [String] {
        let names: [String] = users(of: restored).flatMap { user in
            ConfigSources.references(of: Self.pod(of: user)).filter { $0.kind == .secret }
                .map(\.name)
        }
        func data(_ name: String, in objects: [Object]) -> JSON? {
            // Untyped: the values are only compared.
            objects.first { $0.kind == .secret && $0.name == name }?.json["data"]
        }
        return Set(names).filter { data($0, in: saved) != data($0, in: present) }.sorted()
    }

    /// The pods and workloads that have one of the claims, at either time.
    private func users(of restored: Set<String>) -> [Object] {
        (saved + present).filter {
            $0.kind != .secret && !$0.hasFinished
                && !restored.isDisjoint(with: claims(of: $0))
        }
    }

    /// A StatefulSet has those of all its members, even of the members that it has scaled away.
    private func claims(of user: Object) -> Set<String> {
        let named: Set<String> = claims.intersection(Self.pod(of: user).claimNames)
        guard user.kind == .statefulSet else { return named }
        let stems: [String] = AppsV1.StatefulSet(user).spec.volumeClaimTemplates.map {
            "\($0.metadata.name)-\(user.name)-"
        }
        return named.union(
            claims.filter { claim in
                stems.contains { claim.hasPrefix($0) && UInt64(claim.dropFirst($0.count)) != nil }
            })
    }

    /// Other workloads than CronJobs have their template where a StatefulSet has it.
    private static func pod(of user: Object) -> Object {
        if user.kind == .pod { return user }
        let template: CoreV1.PodTemplateSpec =
            user.kind == .cronJob
            ? BatchV1.CronJob(user).spec.jobTemplate.spec.template
            : AppsV1.StatefulSet(user).spec.template
        return Object(kind: .pod, json: template.json)
    }
}
