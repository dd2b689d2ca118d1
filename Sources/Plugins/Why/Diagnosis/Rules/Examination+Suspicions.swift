import Kinds
import Objects
import PodRules
import Views

/// What may make a program fail, and is also found around programs that work.
extension Examination {
    private static let suspicionsMax: Int = 16
    /// How resolvers and common programs say that a name does not resolve.
    private static let failedLookups: [String] = [
        "bad address", "host not found", "no such host", "not known", "resolv", "resolution",
        "ENOTFOUND", "EAI_AGAIN", "NXDOMAIN", "UnknownHost", "unknown host", "getaddrinfo",
        "translate host name",
    ]

    func suspicions(about pod: Pod) -> [Suspicion] {
        let rights: [Suspicion] = [nearestBinding(to: pod, byWorkloadName: true)].compactMap {
            $0.map {
                Suspicion(
                    phrases: ["403", "forbidden"], evidence: [$0],
                    next: "name that account in serviceAccountName with "
                        + pod.workload.id.kubectl("edit"))
            }
        }
        let architecture = Suspicion(
            phrases: ["exec format error"],
            evidence: ["its program is for another processor, or is a script without a #! line"],
            next: Self.architectureAdvice)
        return [architecture] + absentServices(of: pod) + serviceVariables(of: pod) + rights
    }

    /// The addresses in the pod's settings that stand for no Service.
    private func absentServices(of pod: Pod) -> [Suspicion] {
        let home: String = pod.object.namespace
        var result: [Suspicion] = []
        for (host, _) in addresses(of: pod, withBareArguments: false)
        where result.count < Self.suspicionsMax {
            guard host != "localhost", host != pod.spec.hostname, host.first?.isLetter == true,
                !pod.spec.hostAliases.contains(where: { $0.hostnames.contains(host) }),
                case let meant = ObjectID.services(namedIn: [host], from: home),
                let id = meant.first, meant.allSatisfy(view.lacks),
                view[ObjectID(.namespace, "", id.namespace)] != nil
            else { continue }
            result.append(
                Suspicion(
                    phrases: Self.failedLookups, word: host,
                    evidence: ["it calls \(host), but \(id.place) does not exist"]
                        + namesakes(of: id),
                    next: "correct the name, or create its Service; one in another namespace is "
                        + "NAME.NAMESPACE",
                    related: [id]))
        }
        return result
    }

    /// A Service gives the pods of its namespace a variable such as `REDIS_PORT=tcp://10.0.0.1:80`,
    /// which many programs take for a setting of their own.
    private func serviceVariables(of pod: Pod) -> [Suspicion] {
        guard pod.spec.enableServiceLinks != false else { return [] }
        let own: Set<String> = Set(pod.spec.allContainers.flatMap { $0.env.map(\.name) })
        return view.all(.service, in: pod.object.namespace).prefix(Self.suspicionsMax * 4)
            .compactMap { service -> Suspicion? in
                let (id, address) = (ObjectID(service), CoreV1.Service(service).spec.clusterIP)
                let variable: String = id.variablePrefix + "PORT"
                guard !address.isEmpty, address != "None", !own.contains(variable) else {
                    return nil
                }
                return Suspicion(
                    phrases: [variable + "=tcp:"] + ["'", "\""].map { $0 + "tcp://\(address):" },
                    evidence: ["\(id) sets its variable \(variable) to tcp://\(address):…"],
                    next: "set \(variable) yourself, or enableServiceLinks to false, with "
                        + pod.workload.id.kubectl("edit"),
                    related: [id])
            }
    }
}

extension ObjectID {
    /// How the names of the variables begin that this Service gives to pods.
    package var variablePrefix: String { name.uppercased().replacing("-", with: "_") + "_" }
}
