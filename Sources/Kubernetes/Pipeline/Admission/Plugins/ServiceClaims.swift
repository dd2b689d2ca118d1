import Basics
import Documents
import HostState
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store
import Views

/// The addresses and node ports that Services hold, as one write sees them.
final class ServiceClaims {
    private static let index: ObjectIndex = ObjectIndex { claims(of: $0.object) }
    private static let servedIndex: ObjectIndex = ObjectIndex { node in
        let ports: [HostPort]? = node.object.flatMap {
            HostPort.listed(HostPort.servedAnnotation, of: $0)
        }
        return Set(ports?.map { String($0.number) } ?? []).sorted()
    }

    /// What the Service held before this write. It keeps these even if the range has changed.
    let held: Set<String>
    /// Of the first lookup; nil if the write claims nothing new.
    private(set) var revision: Int64?
    /// What must still hold of ServiceCIDRs and IPAddresses.
    var guards: [CommitRequest.Guard] = []
    let session: AdmissionSession
    private var cache: ObjectCache { session.cache }
    private let name: String

    /// What the earlier writes of the same commit claim.
    private final class Staged {
        var claims: Set<String> = []
        /// How many of the session's objects have been read.
        var count: Int = 0
        /// What the commit frees, with the UID of the Service that has it now.
        var released: [String: String] = [:]

        init(_ session: AdmissionSession) {
            for (old, rest) in session.released.values.joined() where old.kind == .service {
                let kept: [String] = ServiceClaims.claims(of: rest)
                for claim in ServiceClaims.claims(of: old) where !kept.contains(claim) {
                    released[claim] = old.uid
                }
            }
        }
    }

    private let staged: Staged

    init(_ session: AdmissionSession, request: AdmissionRequest) {
        self.session = session
        let known: Staged = session.memo { Staged(session) }
        for object in session.stagedInOrder[known.count...] where object.kind == .service {
            known.claims.formUnion(Self.claims(of: object))
        }
        known.count = session.stagedInOrder.count
        staged = known
        name = request.name
        // An earlier write may have taken what this one was expected to give up.
        held = Set(Self.claims(of: request.old)).filter {
            known.released[$0] == nil || !known.claims.contains($0)
        }
    }

    private static func claims(of service: Object?) -> [String] {
        guard let service else { return [] }
        let spec: CoreV1.ServiceSpec = CoreV1.Service(service).spec
        let ports: Set<Int64> = Set(spec.ports.map(\.nodePort) + [spec.healthCheckNodePort])
        return ports.subtracting([0]).map { String($0) } + [spec.clusterIP]
            + spec.clusterIPs.dropFirst()
    }

    func isTaken(_ claim: String) async throws(APIError) -> Bool {
        do {
            let found: CachedList = try await cache.list(
                .service, index: Self.index, key: claim, revision == nil ? .current : .cached)
            revision = revision ?? found.revision
            if staged.claims.contains(claim) { return true }
            guard let leaver: String = staged.released[claim] else { return !found.objects.isEmpty }
            return found.objects.contains { $0.object?.uid != leaver }
        } catch {
            throw APIError(error)
        }
    }

    /// Whether a Service has the address, or someone else's IPAddress object reserves it.
    func isTaken(_ address: IPAddress) async throws(APIError) -> Bool {
        let text: String = address.description
        if try await isTaken(text) { return true }
        guard let record = try await session.object(.ipAddress, name: text) else {
            let key: Bytes = ResourceKind.ipAddress.key(namespace: "", name: text)
            guards.append(.modRevision(key: key, equals: 0))
            return false
        }
        // The record of a deleted Service may still be there.
        return record.label(ResourceKind.clusterIPLabel.key) != ResourceKind.clusterIPLabel.value
    }

    /// Whether a process of Martlet has this port on some host.
    func isServed(_ port: Int64) async throws(APIError) -> Bool {
        do {
            let nodes: CachedList = try await cache.list(
                .node, index: Self.servedIndex, key: String(port), .local)
            return !nodes.objects.isEmpty
        } catch {
            throw APIError(error)
        }
    }

    /// A random free number. The first `spared` are used last, so people can choose among them.
    func free(
        in range: ClosedRange<Int64>, spared: Int64,
        isFree: (Int64) async throws(APIError) -> Bool
    ) async throws(APIError) -> Int64? {
        let low: Int64 = min(range.lowerBound + spared, range.upperBound)
        var random = BufferedRandom(cache)
        let start: Int64 = Int64.random(in: low...range.upperBound, using: &random)
        let order: [Range<Int64>] = [
            start..<range.upperBound + 1, low..<start, range.lowerBound..<low,
        ]
        for number in order.joined() {
            guard try await isFree(number) else { continue }
            return number
        }
        return nil
    }

    func invalid(_ field: String, _ value: JSON, _ detail: String) -> APIError {
        .invalid(.service, name, [.invalid(field, value, detail)])
    }
}
