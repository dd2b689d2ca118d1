import Diagnosis
import Documents
import Kinds
import Objects
import Rewinding
import Views

/// The findings of one scope. What they point to is read only then, and sharpens them.
struct ScopedAssessment {
    private static let settingsMax: Int = 64
    private static let dependentsMax: Int = 8
    private static let objectsExaminedMax: Int = 50_000

    private let scope: FindingScope
    private(set) var loader: ViewLoader
    private(set) var findings: [Finding] = []
    private(set) var waits: [Finding] = []
    /// The doubts come first.
    private(set) var remarks: [Finding] = []
    private(set) var working: [Finding] = []

    private var view: DiagnosisView { loader.view }

    init(_ loader: ViewLoader, _ scope: FindingScope) async throws(APIError) {
        (self.loader, self.scope) = (loader, scope)
        try await assess()
    }

    /// Assesses the view again with these objects in it, if there are any.
    mutating func add(_ objects: [Object]) async throws(APIError) {
        guard !objects.isEmpty else { return }
        for object in objects { loader.view.insert(object) }
        try await assess()
    }

    /// Follows the addresses in the ConfigMaps around failing programs, and then keeps a program's
    /// failure apart from a broken Service without which it has worked.
    mutating func traceDependencies(_ readable: ReadablePast, at revision: Int64)
        async throws(APIError)
    {
        var settings: [Object] = []
        // The view has only their short values.
        for id in settingsAroundFailures.prefix(Self.settingsMax) {
            guard let value = try await readable.past.value(id.key, at: revision),
                let whole = try? Past.decode(value, id.kind), SettingsText.hasAddresses(whole)
            else { continue }
            settings.append(whole)
        }
        try await add(settings)

        let search = CircumstanceSearch(
            view, readable, revisions: min(readable.past.oldest, revision)...revision,
            budget: Self.objectsExaminedMax)
        for finding in findings.flatMap(\.symptoms).filter({ $0.dependency != nil })
            .prefix(Self.dependentsMax)
        {
            do throws(APIError) {
                guard let service = finding.dependency,
                    try await search.hasWorkedWithoutDependency(finding)
                else { continue }
                loader.view.observations.dispensable[finding.object, default: []].insert(service)
            } catch {
                // The search for the cause reports a history that cannot be read.
                guard error.reason == Past.unreadable else { throw error }
            }
        }
        if !view.observations.dispensable.isEmpty { try await assess() }
    }

    /// The ConfigMaps of the failing programs, and then those of the other pods beside them.
    private var settingsAroundFailures: [ObjectID] {
        let failures: [Finding] = findings.flattened.filter { $0.log != nil }
        var all: [ObjectID] = failures.flatMap(\.related)
        for home in Set(failures.map(\.object.namespace)).sorted() {
            for pod in view.all(.pod, in: home) {
                all += PodInput.all(of: CoreV1.Pod(pod).spec, in: home).map(\.source)
            }
        }
        var seen: Set<ObjectID> = []
        return all.filter {
            $0.kind == .configMap && $0.name != "kube-root-ca.crt" && view[$0] != nil
                && seen.insert($0).inserted
        }
    }

    private mutating func assess() async throws(APIError) {
        repeat { try await assessOnce() } while try await loader.loadMissed()
    }

    private mutating func assessOnce() async throws(APIError) {
        (findings, waits, remarks, working) = try await offThePool { [view, scope] in
            let all = Assessment(view)
            // A whole cluster has too much that is switched off for that to be worth reading.
            let remarks = scope.select(
                all.doubts + (scope.subject == nil ? [] : all.remarks), in: view)
            return (
                scope.select(all.findings, in: view), scope.select(all.waits, in: view), remarks,
                scope.select(all.working, in: view)
            )
        }
    }
}
