import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Store
import Views

/// Extends garbage collection and namespace deletion to the objects of aggregated APIs.
///
/// Each APIService has rounds of its own: a scan in the background, then decisions on what it
/// found. Rounds follow each other quickly while a deletion is under way, and slowly otherwise.
struct AggregatedCollector: Reconciler {
    private struct Rounds {
        let apiVersion: String
        /// Of the running scan, or of the last one.
        var started = MonotonicTime(nanoseconds: 0)
        var ended = MonotonicTime(nanoseconds: 0)
        /// Set while a scan runs, which raises it at its end.
        var isDone: Locked<Bool>?
        /// Since the last sign of a deletion.
        var quiet: UInt64 = 0
        var writes: [RemoteWrite] = []

        /// Scans take at most a fifth of the time.
        var next: MonotonicTime {
            let pause: UInt64 = min(500 << min(quiet, 5), 10_000)
            return ended.advanced(milliseconds: max(pause, 4 * ended.milliseconds(since: started)))
        }
    }

    let component: String = "garbage-collector-controller"
    private let shared: AggregatedObjects
    private let client: AggregatedClient
    private let store: any Store
    /// By the APIService's name.
    private var rounds: [String: Rounds] = [:]
    /// Stored objects that have an owner of a kind that is not served here.
    private var guests: Set<ObjectReference> = []
    /// The UIDs of the stored objects whose deletion waits for a scan.
    private var awaiting: Set<String> = []

    init(_ shared: AggregatedObjects, client: @escaping AggregatedClient, store: any Store) {
        self.shared = shared
        self.client = client
        self.store = store
    }

    func attribution(for kind: ResourceKind) -> Attribution {
        .account("generic-garbage-collector")
    }

    func observes(_ kind: ResourceKind) -> Bool { kind != .event }

    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .apiService { dirty.mark(change.reference) }
        var isUrgent: Bool = false
        func owners(_ object: Object?) -> [JSON] {
            AnyKind(object?.json ?? .null).metadata.ownerReferences.map(\.json)
        }
        if owners(change.old) != owners(change.new) {
            isUrgent = noteOwners(change)
        }
        if let old: Object = change.old, !rounds.isEmpty || !awaiting.isEmpty,
            old.uid != change.new?.uid
        {
            awaiting.remove(old.uid)
            isUrgent =
                isUrgent || shared.inventories.values.contains { $0.hasDependents(of: old.uid) }
        }
        if let new: Object = change.new, new.isBeingDeleted,
            new.kind == .namespace || GarbageCollector.collects(new)
        {
            isUrgent = awaiting.insert(new.uid).inserted || isUrgent
        }
        guard isUrgent else { return }
        for name in rounds.keys.sorted() {
            rounds[name]?.quiet = 0
            dirty.mark(ObjectReference(.apiService, namespace: "", name: name))
        }
    }

    /// Returns whether the object has lost its aggregated owners, which may have waited for that.
    private mutating func noteOwners(_ change: Change) -> Bool {
        let isGuest: Bool = (change.new?.ownerReferences ?? []).contains {
            Kinds.find(apiVersion: $0.apiVersion, kind: $0.kind) == nil
        }
        guard isGuest else { return !guests.isEmpty && guests.remove(change.reference) != nil }
        guests.insert(change.reference)
        return false
    }

    mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        let hasEnded: Bool? = rounds[key.name]?.isDone?.withLock { $0 }
        if hasEnded == false { return plan }
        guard let service: Object = context.view[key],
            let apiVersion: String = AggregatedObjects.apiVersion(of: service)
        else {
            if let old = rounds.removeValue(forKey: key.name) {
                shared.set(nil, for: old.apiVersion)
            }
            return plan
        }
        var round: Rounds = rounds[key.name] ?? Rounds(apiVersion: apiVersion)
        defer { rounds[key.name] = round }
        let uptime: MonotonicTime = context.view.uptime
        if hasEnded == true {
            (round.isDone, round.ended) = (nil, uptime)
            plan = decide(&round, service, context)
            _ = plan.isDue(round.next, uptime: uptime)
        } else if service.status.conditionIsTrue("Available"),
            plan.isDue(round.next, uptime: uptime)
        {
            let isDone: Locked<Bool> = Locked(false)
            let scan: AggregatedScan = scan(round, context.view)
            (round.isDone, round.started) = (isDone, uptime)
            round.quiet += 1
            plan.start { [shared] in
                let found = await scan.run(after: shared.inventories[scan.apiVersion])
                shared.set(found, for: scan.apiVersion)
                isDone.withLock { $0 = true }
            }
        }
        return plan
    }

    private func decide(_ round: inout Rounds, _ service: Object, _ context: ReconcileContext)
        -> Plan
    {
        let graph = AggregatedGraph(shared, context)
        guard let inventory: AggregatedInventory = graph.inventories[round.apiVersion] else {
            return Plan()
        }
        var plan = Plan()
        let earlier: [RemoteWrite] = round.writes
        round.writes = []
        if inventory.failures == 0 {
            plan = graph.plan(for: guests(of: round.apiVersion, context.view))
            round.writes = graph.writes(for: inventory)
            let hasNewWrites: Bool = !round.writes.isEmpty && round.writes != earlier
            if hasNewWrites || !deletions().isSubset(of: inventory.covered) { round.quiet = 0 }
        }
        if let problem: String = inventory.problem {
            plan.record(EventRecord(.warning, "FailedGarbageCollection", problem, about: service))
        }
        return plan
    }

    private func guests(of apiVersion: String, _ view: ClusterView) -> [Object] {
        guests.sorted().compactMap { view[$0] }.filter { object in
            object.ownerReferences.contains { $0.apiVersion == apiVersion }
        }
    }

    /// The UIDs of all objects, stored or aggregated, whose deletion waits for a scan.
    private func deletions() -> Set<String> {
        var uids: Set<String> = awaiting
        for inventory in shared.inventories.values {
            for object in inventory.objects.values
            where object.orphansDependents || object.waitsForDependents {
                uids.insert(object.uid)
            }
        }
        return uids
    }

    private func scan(_ round: Rounds, _ view: ClusterView) -> AggregatedScan {
        var named: Set<OwnerPlace> = []
        func note(_ owners: [OwnerReference], from namespace: String) {
            for owner in owners where owner.apiVersion == round.apiVersion {
                named.insert(OwnerPlace(owner, from: namespace))
            }
        }
        for object in guests(of: round.apiVersion, view) {
            note(object.ownerReferences, from: object.namespace)
        }
        for (apiVersion, inventory) in shared.inventories where apiVersion != round.apiVersion {
            for object in inventory.objects.values { note(object.owners, from: object.namespace) }
        }
        return AggregatedScan(
            client: client, store: store, apiVersion: round.apiVersion, writes: round.writes,
            named: named, covered: deletions())
    }
}
