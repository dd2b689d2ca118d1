public import Objects

/// A step of the write pipeline. It may run several times for one write, so it has no side effects.
public protocol AdmissionPlugin: Sendable {
    /// A cheap test; the plugin is called only for requests that it handles.
    func handles(_ request: AdmissionRequest) -> Bool
}

/// Changes an object after defaults and before validation.
public protocol MutatingAdmission: AdmissionPlugin {
    /// Whether what it adds never lacks defaults, so that they need not be applied again.
    var addsCompleteValues: Bool { get }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession) async throws(APIError)
}

extension MutatingAdmission {
    public var addsCompleteValues: Bool { false }
}

/// Gives a valid object cluster-wide resources, such as a Service address, and adds their guards.
public protocol Allocator: AdmissionPlugin {
    func allocate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession) async throws(APIError)
}

/// Accepts or rejects the final object, or a delete.
public protocol ValidatingAdmission: AdmissionPlugin {
    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError)
}

/// The plugins of a pipeline, in the order in which they run. Quota is always charged last.
public struct AdmissionChain: Sendable {
    public var mutators: [any MutatingAdmission] = []
    public var allocators: [any Allocator] = []
    public var validators: [any ValidatingAdmission] = []

    public init() {}
}
