import Basics
import Documents
import Identity
import Kinds
import NodeGate
import ObjectCache
import Objects
import Pipeline
import RBAC
import Store
import TestSupport
import Testing
import Tokens

/// An etcd client can store an object without a UID. A reference without one must not match it.
struct MissingUIDTests {
    @discardableResult
    private func store(
        _ f: Fixture, _ kind: ResourceKind, _ name: String, _ fields: String = ""
    ) async throws -> Object {
        let object = Object(kind: kind, json: try f.document(kind, name, fields))
        _ = try await f.store.commit(
            CommitRequest(mutations: [.put(key: object.key, value: object.encodeStored(), lease: 0)]
            ))
        return object
    }

    @Test(arguments: ["", "1"])
    func aNodeReadsAVolumesSecretOnlyThroughTheClaimsUID(uid: String) async throws {
        try await Fixture.run { f in
            let secret = try await f.create(.secret, "s")
            try await store(
                f, .persistentVolumeClaim, "c", "metadata: {uid: '\(uid)'}, spec: {volumeName: v}")
            try await store(
                f, .persistentVolume, "v",
                "spec: {claimRef: {uid: '\(uid)'}, csi: {driver: d, volumeHandle: h, "
                    + "nodeStageSecretRef: {namespace: ns, name: s}}}")
            try await f.pod(
                "p", "nodeName: n1, volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]")
            let node = UserInfo(name: "system:node:n1", groups: [UserInfo.nodesGroup])
            let isAllowed = try await ClusterAuthorizer(cache: f.pipeline.cache).allows(
                node, AccessRequest(verb: "get", resource: "secrets", namespace: "ns", name: "s"))
            #expect(isAllowed == !uid.isEmpty)
            let gate = GatedStore(f.pipeline, for: .agent(node: "n1"))
            let read = try? await gate.range(RangeRequest(.key(secret.key)))
            #expect((read != nil) == !uid.isEmpty)
        }
    }

    @Test func aTokenNeedsTheUIDsOfItsObjects() async throws {
        try await Fixture.run { f in
            let (key, now) = (TokenKey(), WallTime.now())
            let service = TokenService(key: key, cache: f.pipeline.cache)
            let account = try await store(f, .serviceAccount, "a")
            let token = try key.sign(TokenClaims(account: account, id: "1", now: now))
            await expectRejection("a ServiceAccount without a UID", code: 401) {
                _ = try await service.authenticate(token, now: now)
            }
            try await store(f, .pod, "p", "spec: {nodeName: n1, serviceAccountName: a}")
            let node = UserInfo(name: "system:node:n1", groups: [UserInfo.nodesGroup])
            let request = try yaml("spec: {boundObjectRef: {kind: Pod, name: p}}")
            await expectRejection("bound to its own pods") {
                _ = try await service.request(
                    request, namespace: "ns", name: "a", by: node, now: now)
            }
        }
    }
}
