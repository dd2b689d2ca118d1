import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Store
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct AbridgementTests {
    private let abridgement = Abridgement(
        covers: { $0 == .pod }, spares: { _, _, name, _ in name == "c" })

    private func plainlyAbridged(_ object: Object) -> Object {
        guard object.name != "c" else { return object }
        var short = object
        short.json = ["metadata": object.metadata]
        for key in ["kind", "apiVersion"] { short.json[key] = object.json[key] }
        for key in ["annotations", "managedFields"] { short.metadata[key] = nil }
        short.metadata["abridged"] = true
        return short
    }

    @Test func anEditOfTheMetadataEqualsThatOfTheWholeObject() throws {
        var workload = Workload(seed: 1)
        for _ in 0..<300 {
            var whole = workload.object()
            whole.json["kind"] = workload.pick(nil, "Pod")
            whole.json["apiVersion"] = workload.pick(nil, "v1")
            let stored = KeyValue(
                key: whole.key, value: whole.encodeStored(), createRevision: 0, modRevision: 0,
                version: 1)
            let cached = CachedObject(stored, kind: whole.kind).abridged(by: abridgement)
            var short = try #require(cached.object)
            #expect(short == plainlyAbridged(whole))
            #expect(cached.uid == whole.uid && cached.labels == whole.metadata["labels"])
            #expect(cached.ownerUIDs == whole.ownerReferences.map(\.uid))
            guard whole.name != "c" else { continue }
            #expect(Abridgement.isMarked(short.json))
            #expect((try? StoredValue(cached.keyValue.value)) == nil)
            var edited = whole
            let key = workload.pick("finalizers", "ownerReferences", "labels")
            let value: JSON? = workload.pick(nil, ["x"])
            (short.metadata[key], edited.metadata[key]) = (value, value)
            #expect(Abridgement.restore(short.json, onto: whole.json) == edited.json)
            if workload.pick(true, false) {
                short.json[workload.pick("spec", "data", "kind")] = "new"
            } else {
                short.metadata["annotations"] = ["a": "b"]
            }
            #expect(Abridgement.restore(short.json, onto: whole.json) == nil)
        }
    }

    /// Readers come and go, so the kind is listed again in both forms while it changes.
    @Test(arguments: 0..<4) func onlyTheSubscriberSeesAbridgedObjects(seed: Int) async throws {
        let store = try UnreliableStore()
        defer { store.inner.close() }
        var limits = ObjectCache.Limits()
        (limits.sweepMilliseconds, limits.idleSweeps) = (5, 4)
        let cache = ObjectCache(store: store, limits: limits)
        let subscription = CacheSubscription(
            cache, kinds: [.pod, .service], abridgement: abridgement)
        var view = ClusterView(kinds: [.pod, .service])
        var workload = Workload(seed: UInt64(seed))
        func reach(_ pods: [Object]) async throws {
            let services = Set(workload.list(ObjectSelector(.service)))
            while Set(view.all(.pod)) != Set(pods) || Set(view.all(.service)) != services {
                try await Task.sleep(for: .milliseconds(2))
                for update in subscription.take() { _ = view.apply(update) }
            }
        }
        for _ in 0..<40 {
            try await workload.write(to: store)
            let pods = workload.list(ObjectSelector(.pod))
            switch workload.pick(0, 1, 2, 3, 4) {
            case 0:
                let list = try await cache.list(ObjectSelector(.pod), .current)
                #expect(list.objects.compactMap(\.object) == pods)
            case 1:
                let other = CacheSubscription(cache, kinds: [.pod])
                try await reach(pods)
                withExtendedLifetime(other) {}
            case 2:
                let found = cache.peek(.pod, namespace: "x", name: "a")?.object
                #expect(found.map { Abridgement.isMarked($0.json) } != true)
            default: try await reach(pods.map(plainlyAbridged))
            }
        }
    }

    /// Labels each ConfigMap, or makes the mistake that its name says.
    private struct Editor: Reconciler {
        let component = "editor"
        var observedKinds: [ResourceKind]? { [.configMap] }

        func observe(
            _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
        ) { dirty.mark(change.reference) }

        func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
            var plan = Plan()
            guard let old = context.view[key] else { return plan }
            var new = old
            new.metadata["labels"] = ["saw": old.json["data"] == nil ? "metadata" : "data"]
            if key.name == "adds" { new.json.set("x", at: "data", "more") }
            if key.name == "copies" { new.metadata["name"] = "copy" }
            if key.name == "copies" { plan.create(new) } else { plan.update(old, to: new.json) }
            return plan
        }
    }

    @Test func aHostNeverStoresAnAbridgedObject() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        var objects = [Object(kind: .namespace, json: ["metadata": ["name": "n"]])]
        for name: JSON in ["adds", "copies", "labels"] {
            let metadata: JSON = [
                "name": name, "namespace": "n", "uid": name, "annotations": ["a": "b"],
            ]
            let json: JSON = [
                "kind": "ConfigMap", "apiVersion": "v1", "metadata": metadata, "data": ["c": "d"],
            ]
            objects.append(Object(kind: .configMap, json: json))
        }
        _ = try await store.commit(
            CommitRequest(
                mutations: objects.map { .put(key: $0.key, value: $0.encodeStored(), lease: 0) }))
        let host = Task {
            var settings = PluginHost.Configuration(plugin: "p", kinds: [.namespace, .configMap])
            settings.abridgement = Abridgement(covers: { $0 == .configMap })
            await PluginHost(store: store, configuration: settings, seed: 1) { [Editor()] }.run()
        }
        func all(_ kind: ResourceKind) async throws -> [Object] {
            try await store.range(RangeRequest(kind.prefix())).keyValues.map {
                try Object.decode($0, as: kind)
            }
        }
        while try await all(.event).count < 2 { try await Task.sleep(for: .milliseconds(5)) }
        while try await all(.configMap).last?.label("saw") == nil {
            try await Task.sleep(for: .milliseconds(5))
        }
        host.cancel()
        await host.value
        let maps = try await all(.configMap)
        #expect(maps.map { $0.label("saw") } == [nil, nil, "metadata"])
        for map in maps {
            #expect(map.json["data"] == ["c": "d"] && map.annotation("a") == "b")
            #expect(!Abridgement.isMarked(map.json))
        }
        for event in try await all(.event) {
            #expect(event.json["message"]?.stringValue?.hasSuffix("read only metadata") == true)
        }
    }
}
