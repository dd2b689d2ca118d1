import Basics
import Documents
import Objects
import Store
import Views

/// A write to an aggregated object, which has preconditions on its UID and resource version.
struct RemoteWrite: Sendable, Equatable {
    let request: AggregatedRequest
    let namespace: String
    /// What the store must still hold, because the view may have been older than the scan.
    var premises: [Ownership.Premise] = []
}

/// The IO of one round of the `AggregatedCollector`: its writes, then a new inventory.
struct AggregatedScan: Sendable {
    private static let pageSize: Int = 500
    private static let pagesMax: Int = 400
    private static let objectsMax: Int = 100_000
    private static let lookupsMax: Int = 500

    let client: AggregatedClient
    let store: any Store
    let apiVersion: String
    let writes: [RemoteWrite]
    /// Owners in this API that objects outside it name.
    let named: Set<OwnerPlace>
    let covered: Set<String>

    /// If the API cannot be listed, returns `previous` with the failure noted.
    func run(after previous: AggregatedInventory?) async -> AggregatedInventory {
        var problem: String?
        var refusals: [String: String] = [:]
        for write in writes where !Task.isCancelled {
            do {
                guard let refusal: AggregatedFailure = try await perform(write) else { continue }
                let text = "\(write.request.method) \(write.request.target): \(refusal)"
                problem = problem ?? text
                refusals[write.namespace] = refusals[write.namespace] ?? text
            } catch {
                problem = "\(write.request.method) \(write.request.target): \(error)"
                break
            }
        }
        do {
            var inventory: AggregatedInventory = try await list()
            inventory.missing = await missingOwners(inventory, known: previous?.missing ?? [])
            (inventory.covered, inventory.problem, inventory.refusals) = (
                covered, problem, refusals
            )
            return inventory
        } catch {
            var stale: AggregatedInventory = previous ?? AggregatedInventory()
            stale.failures += 1
            stale.problem = "cannot list the objects: \(error)"
            return stale
        }
    }

    /// Returns the server's refusal, unless the object has merely changed or gone.
    private func perform(_ write: RemoteWrite) async throws -> AggregatedFailure? {
        for premise in write.premises {
            let found: RangeResponse = try await store.range(RangeRequest(.key(premise.key)))
            guard found.keyValues.first?.modRevision ?? 0 == premise.revision else { return nil }
        }
        let response = try await client(write.request)
        let isFine: Bool =
            (200..<300).contains(response.status) || [404, 409].contains(response.status)
        return isFine ? nil : AggregatedFailure(response)
    }

    private func get(_ target: String, isList: Bool) async throws -> JSON {
        let response = try await client(
            AggregatedRequest(target: target, needsOnlyMetadata: isList))
        guard response.status == 200, response.body.objectValue != nil else {
            throw AggregatedFailure(response)
        }
        return response.body
    }

    private func list() async throws -> AggregatedInventory {
        var inventory = AggregatedInventory()
        let base: String = "/apis/" + apiVersion
        var pages: Int = 0
        for entry in MetaV1.APIResourceList(try await get(base, isList: false)).resources {
            let verbs: [JSON] = entry.verbs?.elements ?? []
            guard let plural = entry.name.ifPresent, !plural.contains("/"),
                let kind = entry.kind.ifPresent, verbs.contains("list"), verbs.contains("delete")
            else { continue }
            let resource = AggregatedInventory.Resource(
                base: base, plural: plural, isNamespaced: entry.namespaced)
            inventory.resources[kind] = resource
            var token: String = ""
            repeat {
                let rest: String = token.isEmpty ? "" : "&continue=" + PercentCoding.encode(token)
                let target = "\(resource.listPath)?limit=\(Self.pageSize)\(rest)"
                let page = MetaV1.PartialObjectMetadataList(try await get(target, isList: true))
                for metadata in page.items.map(\.metadata) where !metadata.name.isEmpty {
                    let path = resource.path(namespace: metadata.namespace, name: metadata.name)
                    inventory.add(RemoteObject(metadata, path: path))
                }
                token = page.metadata.continue
                if !token.isEmpty { pages += 1 }
                guard pages <= Self.pagesMax, inventory.objects.count <= Self.objectsMax else {
                    throw AggregatedFailure("there are more than \(Self.objectsMax)")
                }
            } while !token.isEmpty
        }
        return inventory
    }

    /// An owner that is not in the lists may be newer than they are, so each is asked for.
    private func missingOwners(_ inventory: AggregatedInventory, known: Set<OwnerPlace>) async
        -> Set<OwnerPlace>
    {
        var places: Set<OwnerPlace> = named
        for object in inventory.objects.values {
            for owner in object.owners where owner.apiVersion == apiVersion {
                places.insert(OwnerPlace(owner, from: object.namespace))
            }
        }
        var missing: Set<OwnerPlace> = []
        var lookups: Int = 0
        for place in places where !Task.isCancelled {
            guard let resource = inventory.resources[place.kind],
                !resource.isNamespaced || !place.namespace.isEmpty,
                // The request is privileged, and anyone can write an owner's name.
                !["", ".", ".."].contains(place.name), !place.name.utf8.contains(UInt8(ascii: "/"))
            else { continue }
            let path: String = resource.path(namespace: place.namespace, name: place.name)
            if inventory.objects[place.uid]?.path == path { continue }
            if known.contains(place) {
                missing.insert(place)
            } else if lookups < Self.lookupsMax {
                lookups += 1
                guard let response = try? await client(AggregatedRequest(target: path)) else {
                    break
                }
                if Self.isGone(place, response) { missing.insert(place) }
            }
        }
        return missing
    }

    /// A 404 that does not name the object may come from a proxy, or a server that is starting.
    private static func isGone(_ place: OwnerPlace, _ response: (status: Int, body: JSON)) -> Bool {
        if response.status == 404 {
            return MetaV1.Status(response.body).details.name.ifPresent == place.name
        }
        guard response.status == 200, let uid = AnyKind(response.body).metadata.uid.ifPresent
        else { return false }
        return uid != place.uid
    }
}
