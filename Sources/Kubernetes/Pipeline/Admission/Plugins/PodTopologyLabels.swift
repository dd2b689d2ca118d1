import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store
import Views

/// Copies a node's zone and region labels to a pod that is bound to it, or is created on it.
///
/// New labels can change what selects a pod, so this needs the setting `pod-topology-labels`. So do
/// the labels that a Binding brings. Every process that binds pods has its own pipeline, and reads
/// that setting from the store.
struct PodTopologyLabels: MutatingAdmission {
    /// The setting, once a session has read it.
    private final class Switch {
        var isOn: Bool?
    }

    private static let keys: [String] = [
        "topology.kubernetes.io/region", "topology.kubernetes.io/zone",
    ]
    /// See docs/internals/formats/settings.md.
    private static let settingsKey: Bytes = Bytes("/martlet/settings/hosts".utf8)

    var addsCompleteValues: Bool { true }

    func handles(_ request: AdmissionRequest) -> Bool {
        request.subresource == .binding
            || request.creates(.pod) && !request.podSpec.nodeName.isEmpty
    }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        try await admitBindingLabels(&request, session)
        guard let node = try await session.object(.node, name: request.podSpec.nodeName) else {
            return
        }
        var copied: [String: String] = [:]
        for key in Self.keys { copied[key] = node.label(key) }
        guard !copied.isEmpty, try await isOn(session) else { return }
        var pod = CoreV1.Pod(request.object)
        pod.metadata.labels.merge(copied) { _, new in new }
        request.object = pod.json
    }

    private func admitBindingLabels(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        var pod = CoreV1.Pod(request.object)
        guard let old: Object = request.old, old.labels != pod.metadata.labels else { return }
        guard try await isOn(session) else {
            pod.metadata.labels = old.labels
            request.object = pod.json
            return
        }
        // No validation of the pod follows a binding.
        let errors: [FieldError] = ValidatedField.errors(in: request.object) { root in
            // Untyped: validation goes by the paths that its errors name.
            root["metadata"]["labels"].checkLabels()
        }
        guard errors.isEmpty else { throw .invalid(.binding, old.name, errors) }
    }

    /// Settings that are damaged, or closed to this writer, must not keep pods from their nodes.
    private func isOn(_ session: AdmissionSession) async throws(APIError) -> Bool {
        let known: Switch = session.memo { Switch() }
        if let isOn: Bool = known.isOn { return isOn }
        var request = RangeRequest(.key(Self.settingsKey))
        request.isSerializable = true
        var record: KeyValue?
        do {
            record = try await session.cache.store.range(request).keyValues.first
        } catch {
            if error.code != .permissionDenied { throw APIError(error) }
        }
        // Untyped: the settings are no Kubernetes object.
        let settings: JSON? = record.flatMap { try? JSON.parse($0.value) }
        let isOn: Bool = settings?.path("values", "pod-topology-labels") == "true"

        known.isOn = isOn
        return isOn
    }
}
