import Basics
import Credentials
import Destinations
import Diagnosis
import Documents
import HTTP
import Health
import Host
import HostFiles
import Kinds
import Objects
import Views

/// The checks that a server makes of the cluster's objects.
extension ClusterHealth {
    /// Through the API, so that any server of any release can answer.
    func readFaults() async throws -> ClusterFaults {
        let client = try await AdminClient(hostFiles, user: "kubernetes-admin")
        defer { client.connection.close() }
        return try await ClusterFaults(on: directory, now: .now()) { kind, namespace, visit in
            let root = kind.group.isEmpty ? "/api/" : "/apis/"
            let scope = namespace.map { "/namespaces/\($0)" } ?? ""
            let path = "\(root)\(kind.apiVersion)\(scope)/\(kind.plural)"
            var next = ""
            repeat {
                guard let page = try await client.call("GET", "\(path)?limit=500&continue=\(next)")
                else { throw HostError("the API does not serve \(path)") }
                for item in page["items"]?.elements ?? [] {
                    _ = visit(Object(kind: kind, json: item))
                }
                let token = page.path("metadata", "continue")?.stringValue ?? ""
                next = token.utf8.map { "%" + Bytes([$0]).hex }.joined()
            } while !next.isEmpty
        }
    }

    func checks(of faults: ClusterFaults) async -> [Check] {
        var checks: [Check?] = []
        for area in ClusterFaults.Area.allCases {
            var problems = faults.problems(area)
            if area == .nodes {
                let names = Set(faults.nodes.map(\.metadata.name))
                problems += layout.nodes.filter { !names.contains($0) }
                    .map { "\($0) is not registered" }
            } else if area == .volumes {
                let missing = faults[area].filter { $0.reason == "ClaimDataMissing" }
                let stranded = faults[area].filter { $0.reason != "ClaimDataMissing" }
                problems = await advice(forStranded: stranded) ?? stranded.map(\.message)
                problems += missing.map { "\($0.message); \($0.nextStep)" }
            }
            checks.append(Check(area.rawValue, problems, else: faults.summary(area)))
        }
        return checks.compactMap { $0 }
    }

    /// In the words of `martlet node remove`, which name a node to move each claim to.
    private func advice(forStranded claims: [Finding]) async -> [String]? {
        let nodes = Set(claims.flatMap(\.sources).filter { $0.kind == .node }.map(\.name))
        guard !nodes.isEmpty, let listing = try? await VolumeListing(hostFiles) else { return nil }
        let all = nodes.flatMap(listing.stranded(byRemoving:)).sorted()
        let rest = all.count > 3 ? ["`martlet volume list` shows all \(all.count)"] : []
        return all.isEmpty ? nil : Array(all.prefix(3)) + rest
    }
}
