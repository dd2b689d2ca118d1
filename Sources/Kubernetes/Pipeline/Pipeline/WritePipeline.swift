import Basics
import Documents
import FieldManagement
public import Identity
public import ObjectCache
import Objects
import Store

/// The path of every write to a Kubernetes object, by the API server, a plugin or an agent.
///
/// The stages are defaults, managed fields, mutating admission, validation, allocation,
/// validating admission, quota, and a commit that is guarded by what the stages read.
/// `create`, `update` and `delete` run them for one object; `admit` prepares part of a batch.
public struct WritePipeline: Sendable {
    public let cache: ObjectCache
    package var plugins: AdmissionChain
    let authorizer: (any Authorizer)?
    let eventLeases = EventLeases()
    let contention = ContentionQueues()

    var store: any Store { cache.store }

    public init(
        cache: ObjectCache, plugins: AdmissionChain,
        authorizer: (any Authorizer)? = nil
    ) {
        self.cache = cache
        self.plugins = plugins
        self.authorizer = authorizer
    }

    /// Runs the stages between `Strategy.beginCreate` and quota.
    func reviewCreate(
        _ kind: ResourceKind, _ json: consuming JSON, _ options: WriteOptions,
        _ session: AdmissionSession,
        now: WallTime
    ) async throws(APIError) -> AdmissionRequest {
        var request = AdmissionRequest(
            operation: .create, kind: kind, subresource: .none, options: options, old: nil,
            object: json)
        await trackFields(&request, now: now)
        if try await mutate(&request, session) { Strategy.applyDefaults(kind, &request.object) }
        try Strategy.finishCreate(kind, defaulted: &request.object, now: now)
        try await validate(&request, session)
        return request
    }

    /// Runs the stages before quota.
    func reviewUpdate(
        _ old: Object, _ json: JSON, _ subresource: Subresource, _ options: WriteOptions,
        _ session: AdmissionSession, now: WallTime
    ) async throws(APIError) -> AdmissionRequest {
        var request = AdmissionRequest(
            operation: .update, kind: old.kind, subresource: subresource, options: options,
            old: old, object: json)
        // A binding sets the node name, which the rules for updates forbid.
        if subresource != .binding {
            let part: Subresource = subresource == .scale ? .none : subresource
            var old: Object = old
            if options.overridesImmutableFields { old.json = json }
            let addsDefaults: Bool = request.addsDefaults
            request.object = try Strategy.beginUpdate(
                old.kind, old: old, new: json, subresource: part, now: now,
                addsDefaults: addsDefaults)
            await trackFields(&request, now: now)
            let undefaulted: JSON? = addsDefaults ? nil : request.object
            let needsDefaults: Bool = try await mutate(&request, session)
            request.object = try Strategy.finishUpdate(
                old.kind, old: old, new: request.object, subresource: part, now: now,
                isDefaulted: !needsDefaults, addsDefaults: request.object != undefaulted)
        } else {
            try await mutate(&request, session)
        }
        try await validate(&request, session)
        FieldManager.keepTimes(&request.object, old: old.json)
        return request
    }

    func reviewDelete(
        _ old: Object, _ options: WriteOptions, _ session: AdmissionSession
    ) async throws(APIError) -> AdmissionRequest {
        var request = AdmissionRequest(
            operation: .delete, kind: old.kind, subresource: .none, options: options, old: old,
            object: old.json)
        try await mutate(&request, session)
        try await validate(&request, session)
        return request
    }

    /// The last stage. Nothing may reject a write after its quota is charged.
    func charge(
        _ request: AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) -> AdmittedWrite {
        let write = try await AdmittedWrite.stored(request)
        if write.effect == .put { try await QuotaLedger.charge(request, session) }
        session.warnings += request.warnings
        return write
    }

    private func trackFields(_ request: inout AdmissionRequest, now: WallTime) async {
        guard !request.options.isApply else { return }
        let old: JSON? = request.old?.json
        let manager = FieldManager(
            kind: request.kind, name: request.options.fieldManager,
            subresource: request.subresource, now: now)
        if request.kind.custom == nil || request.options.keepsStoredVersion {
            manager.track(&request.object, old: old)
        } else {
            await manager.trackAcrossVersions(&request.object, old: old)
        }
    }

    /// Returns whether the object may lack defaults afterwards.
    @discardableResult private func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) -> Bool {
        var needsDefaults: Bool = request.kind.custom != nil
        for plugin in plugins.mutators where plugin.handles(request) {
            let before: JSON? = plugin.addsCompleteValues ? nil : request.object
            try await plugin.mutate(&request, session)
            if let before, before != request.object { needsDefaults = true }
        }
        return needsDefaults
    }

    private func validate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        for plugin in plugins.allocators where plugin.handles(request) {
            try await plugin.allocate(&request, session)
        }
        for plugin in plugins.validators where plugin.handles(request) {
            try await plugin.validate(request, session)
        }
    }
}
