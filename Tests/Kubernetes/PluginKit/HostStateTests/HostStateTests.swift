import Basics
import Documents
import Glibc
import Host
import HostState
import Kinds
import Logging
import Objects
import Store
import TestSupport
import Testing
import Views

struct HostStateTests {
    private func stored(_ kind: ResourceKind, _ name: String, _ fields: JSON = [:]) -> KeyValue {
        var object = Object(kind: kind, json: fields)
        object.json["metadata"] = [
            "namespace": "a", "name": .string(name),
            "labels": ["kubernetes.io/service-name": "web"],
        ]
        return KeyValue(
            key: object.key, value: object.encodeStored(), createRevision: 2, modRevision: 3,
            version: 1)
    }

    @Test func `Listening sockets become the annotations of a Node`() {
        let tcp = """
              sl  local_address rem_address   st
               0: 0100007F:1F90 00000000:0000 0A 0
               1: 010200C0:0016 00000000:0000 0A 0
               2: 00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A 0
               3: 00000000000000000000000001000000:0051 00000000000000000000000000000000:0000 0A 0
               4: 010200C0:9C40 020200C0:0016 01 0
            """
        let udp = "header\n 0: 00000000:9C40 00000000:0000 07 0\n 1: 00000000:007B 0:0 07 0"
        let listening =
            HostPort.listening(in: Bytes(tcp.utf8), isUDP: false)
            + HostPort.listening(in: Bytes(udp.utf8), isUDP: true)
        #expect(listening.contains(HostPort(81, at: IPAddress("::1"))))
        let loopback = IPAddress("127.0.0.1")
        let served = [HostPort(6443), HostPort(8443, at: loopback), HostPort(30_443, at: loopback)]
        #expect(
            HostPort.annotations(served: served, listening: listening, at: IPAddress("192.0.2.1"))
                == [
                    HostPort.servedAnnotation: "6443/TCP,30443/TCP",
                    HostPort.listeningAnnotation: "22/TCP,80/TCP,123/UDP",
                ])
    }

    @Test func `The kernel names the listeners that its tables list`() throws {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(listener) }
        // Without an address it gets a free port.
        try #require(listen(listener, 1) == 0)
        // Other tests open and close ports meanwhile.
        let before = Set(HostPort.listening(inTables: ["tcp", "tcp6"]))
        let asked = Set(HostPort.listening())
        let lasting = before.intersection(HostPort.listening(inTables: ["tcp", "tcp6"]))
        #expect(!lasting.isEmpty && lasting.isSubset(of: asked))
    }

    @Test func `A file that is cut anywhere gives a state that existed`() throws {
        let folder = TemporaryDirectory()
        defer { folder.remove() }
        let file = RangeFile(path: folder.path + "/services")
        let (one, two) = (stored(.service, "one"), stored(.service, "two"))
        let listed = try file.replace(with: [one])
        _ = try file.append(
            [Event(kind: .put, keyValue: two), Event(kind: .delete, keyValue: one)], syncs: false)
        #expect(try file.read() == [two])
        let whole = try Files.read(file.path)
        for length in 0..<whole.count {
            try Files.write(Array(whole.prefix(length)) + [0xff, 0, 0, 0, 0, 0], to: file.path)
            #expect(try file.read() == (length < listed ? nil : [one]), "\(length)")
        }
    }

    @Test func `A failed write keeps the old file or loses it, as the folder's owner chose`() throws
    {
        let folder = TemporaryDirectory()
        defer { folder.remove() }
        let (one, two) = (stored(.service, "one"), stored(.service, "two"))
        for choice in [LastKnownFolder.FailedWrite.retry, .delete] {
            let path = "\(folder.path)/\(choice)"
            let kept = LastKnownFolder(path: path, failedWrite: choice, log: nil)
            kept.replace("a", with: [one])
            try kept.flush()
            Files.remove(path + "/a")
            try Files.makeDirectories(path + "/a/obstacle")
            kept.replace("a", with: [two])
            try? kept.flush()
            #expect(Files.exists(path + "/a") == (choice == .retry))
            Files.remove(path + "/a")
            if choice == .delete { kept.replace("a", with: [two]) }
            try kept.flush()
            #expect(try RangeFile(path: path + "/a").read() == [two])
        }
    }

    @Test func `The same list is written again only if its file is gone`() throws {
        let folder = TemporaryDirectory()
        defer { folder.remove() }
        let kept = LastKnownFolder(path: folder.path, failedWrite: .delete, log: nil)
        func written() throws -> Bytes {
            kept.replace("a", with: [stored(.service, "one")])
            try kept.flush()
            return try Files.read(folder.path + "/a")
        }
        let first = try written()
        try Files.write([1], to: folder.path + "/a")
        #expect(try written() == [1])
        Files.remove(folder.path + "/a")
        #expect(try written() == first)
    }

    @Test func `The files that an agent of 0.3 wrote still open`() throws {
        let folder = TemporaryDirectory()
        defer { folder.remove() }
        let texts = [
            "pod-a":
                #"{"format":1,"pod":{"metadata":{"uid":"a"}},"revision":7,"needs":["read-1"]}"#,
            "read-1": #"{"format":1,"values":[{"key":"aw==","value":"dg==","revision":5}]}"#,
            "read-2": #"{"format":2,"values":[]}"#,
        ]
        for (name, text) in texts {
            try Files.write(Bytes(text.utf8), to: "\(folder.path)/\(name)")
        }
        let kept = LastKnownFolder(path: folder.path, failedWrite: .retry, log: nil)
        let pod = try #require(try kept.list("pod-a").flatMap { SavedPod($0) })
        #expect(pod.json == ["metadata": ["uid": "a"]] && pod.revision == 7)
        #expect(pod.needs == ["read-1"])
        #expect(
            try kept.list("read-1") == [KeyValue(Bytes("k".utf8), Bytes("v".utf8), revision: 5)])
        #expect(try kept.list("read-2") == nil)
    }

    @Test func `Local endpoints follow the agent's records`() throws {
        func endpoint(_ name: String, node: String = "here") -> JSON {
            [
                "addresses": ["10.0.0.1"], "nodeName": .string(node), "conditions": ["ready": true],
                "targetRef": ["kind": "Pod", "name": .string(name)],
            ]
        }
        let endpoints: JSON = [
            endpoint("moved"), endpoint("crashed"), endpoint("gone"),
            endpoint("far", node: "there"),
        ]
        let slice = stored(.endpointSlice, "web", ["addressType": "IPv4", "endpoints": endpoints])
        var records = ["moved", "crashed"].map {
            PodRecord(
                PodIdentity(uid: $0, namespace: "a", name: $0), address: IPAddress(v4: 0x0a00_0009),
                token: "")
        }
        records[0].isReady = true
        func ready(_ spec: JSON) throws -> [String] {
            let local = LocalEndpoints(
                node: "here", records: records, services: [stored(.service, "web", ["spec": spec])])
            return DiscoveryV1.EndpointSlice(try Object.decode(local.corrected(slice))).endpoints
                .filter { $0.conditions.ready == true }.map { $0.targetRef.name + $0.addresses[0] }
        }
        #expect(try ready([:]) == ["moved10.0.0.9", "far10.0.0.1"])
        #expect(try ready(["publishNotReadyAddresses": true]).contains("crashed10.0.0.9"))
    }

    @Test func `Without a server a new process lists what the last one saw`() async throws {
        let (folder, remote) = (TemporaryDirectory(), try KeyspaceStore())
        defer { folder.remove() }
        defer { remote.close() }
        func put(_ value: KeyValue) async throws {
            let put = CommitRequest.Mutation.put(key: value.key, value: value.value, lease: 0)
            _ = try await remote.commit(CommitRequest(mutations: [put]))
        }
        func open() -> LastKnownStore {
            LastKnownStore(remote, folder: folder.path + "/kept", nodes: [:], log: .silent)
        }
        let services = ResourceKind.service.prefix()
        let secret = stored(.secret, "tls")
        for value in [stored(.service, "one"), stored(.service, "two"), secret] {
            try await put(value)
        }
        let first = open()
        let listed = try await first.range(RangeRequest(services, limit: 1))
        _ = try await first.range(RangeRequest(.key(secret.key)))
        let watch = first.watch(WatchRequest(services, startRevision: listed.revision + 1))
        try await put(stored(.service, "three"))
        while try await watch.next().events.isEmpty {}
        watch.cancel()
        let stopping = Task { await first.run() }
        stopping.cancel()
        await stopping.value
        let expected = try await remote.range(RangeRequest(services)).keyValues

        remote.readRefusal = StoreError(.unavailable, "down")
        let second = open()
        let kept = try await second.range(RangeRequest(services))
        #expect(kept.keyValues == expected && expected.count == 3)
        #expect(try await second.range(RangeRequest(.key(secret.key))).count == 1)
        await #expect(throws: StoreError.self) {
            try await second.range(RangeRequest(ResourceKind.networkPolicy.prefix()))
        }

        let idle = second.watch(WatchRequest(services, startRevision: kept.revision + 1))
        remote.readRefusal = nil
        let running = Task { await second.run(sweepingEvery: .milliseconds(10)) }
        defer { running.cancel() }
        await #expect(throws: StoreError.self) { try await idle.next() }
        for _ in 0..<3_000 where try !Files.entriesIfPresent(folder.path + "/kept").isEmpty {
            try await Task.sleep(for: .milliseconds(10))
        }
        #expect(try Files.entriesIfPresent(folder.path + "/kept").isEmpty)
    }
}
