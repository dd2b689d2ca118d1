import Basics
import Documents
import Encryption
import HostFiles
import Kinds
import Objects
import Restoring
import Store
import Testing

struct CopiedStoreTests {
    private let keys: SecretKeys

    init() throws { keys = try SecretKeys(file: SecretKeys.generate()) }

    private func copied(_ value: Bytes, at key: Bytes) -> Bytes? {
        let host = HostIdentity(name: "s1", role: .server, address: IPAddress(v4: 1))
        var store = CopiedStore(in: DataDirectory("/copy"), host: host, keys: keys)
        return store.value(
            of: KeyValue(key: key, value: value, createRevision: 2, modRevision: 2, version: 1))
    }

    private func copied(_ kind: ResourceKind, in namespace: String, _ json: JSON) throws -> JSON? {
        var json = json
        json.set("x", at: "metadata", "name")
        return try copied(StoredValue.encode(json), at: kind.key(namespace: namespace, name: "x"))
            .map { try StoredValue($0).decode() }
    }

    @Test(arguments: [("s1", true), ("", true), ("s2", false)])
    func onlyThePodsOfOtherHostsAreLeftOut(node: String, stays: Bool) throws {
        #expect((try copied(.pod, in: "a", ["spec": ["nodeName": .string(node)]]) != nil) == stays)
    }

    @Test func noVolumeLeadsToTheOriginalsDirectoryOrDeletesItsDisk() throws {
        let annotations: JSON = [
            "pv.kubernetes.io/provisioned-by": "martlet.io/local-path",
            "volume.kubernetes.io/selected-node": "s1",
        ]
        let local = try copied(
            .persistentVolume, in: "",
            ["metadata": ["annotations": annotations], "spec": ["local": ["path": "/a/storage/v"]]])
        #expect(local?.path("spec", "local", "path") == "/copy/node/storage/v")
        let disk = try copied(.persistentVolume, in: "", ["spec": ["csi": ["driver": "d"]]])
        #expect(disk?.path("spec", "persistentVolumeReclaimPolicy") == "Retain")
        #expect(try copied(.volumeAttachment, in: "", [:]) == nil)
    }

    @Test func anEncryptedTokenIsEmptiedAndStaysEncrypted() throws {
        let key = ResourceKind.secret.key(namespace: "a", name: "x")
        let token: JSON = [
            "metadata": ["name": "x"], "type": "kubernetes.io/service-account-token",
            "data": ["token": "b2xk"],
        ]
        let sealed = try #require(keys.seal(StoredValue.encode(token), at: key))
        let copy = try #require(copied(sealed, at: key))
        #expect(try StoredValue(copy).isSealed)
        let opened = try #require(keys.open(copy, at: key))
        #expect(try StoredValue(opened).decode()["data"] == nil)
    }

    @Test(arguments: [
        ("/registry/cronjobs/a/x", true), ("/own", true), ("/martlet/tokens/1", false),
        ("/martlet/settings/cluster", false),
    ])
    func unreadableValuesStayUnlessTheyAreTheOriginals(key: String, stays: Bool) {
        #expect(copied([1, 2], at: Bytes(key.utf8)) == (stays ? [1, 2] : nil))
    }
}
