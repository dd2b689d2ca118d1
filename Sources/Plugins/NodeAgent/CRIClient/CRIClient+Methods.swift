import Basics

extension CRIClient {
    public func version() async throws(CRIError) -> CRIVersionResponse {
        try await call("Version", CRIIdentifier("0.1.0"), seconds: 10)
    }

    public func status() async throws(CRIError) -> CRIStatusResponse {
        try await call("Status", CRIIdentifier(), seconds: 10)
    }

    /// Whether the cgroup driver is systemd; nil if the runtime does not tell.
    public func usesSystemd() async throws(CRIError) -> Bool? {
        do {
            let response: CRIRuntimeConfigResponse = try await call(
                "RuntimeConfig", CRIIdentifier(), seconds: 10)
            return response.hasLinux ? response.linux.cgroupDriver == .systemd : nil
        } catch {
            guard error.cause != .unavailable, error.cause != .timedOut else { throw error }
            return nil
        }
    }

    /// For calls whose aim is reached if their object is already gone.
    private func dispose(_ method: String, _ id: String) async throws(CRIError) {
        do {
            let _: CRIIdentifier = try await call(method, CRIIdentifier(id))
        } catch {
            guard error.cause == .notFound else { throw error }
        }
    }

    public func setPodRange(_ cidr: String) async throws(CRIError) {
        var request = CRIUpdateRuntimeConfigRequest()
        request.runtimeConfig.networkConfig.podCidr = cidr
        let _: CRIIdentifier = try await call("UpdateRuntimeConfig", request)
    }

    // MARK: Sandboxes

    public func runSandbox(
        _ config: CRIPodSandboxConfig, handler: String
    ) async throws(CRIError) -> String {
        var request = CRIRunPodSandboxRequest()
        request.config = config
        request.runtimeHandler = handler
        let response: CRIIdentifier = try await call("RunPodSandbox", request, seconds: 240)
        return response.id
    }

    public func sandboxes(labels: [String: String]) async throws(CRIError) -> [CRIPodSandbox] {
        var request = CRIListPodSandboxRequest()
        request.filter.labelSelector = labels
        let response: CRIListPodSandboxResponse = try await call("ListPodSandbox", request)
        return response.items
    }

    /// Empty for a sandbox in the host's network. Nil for one whose own network is missing.
    public func sandboxAddresses(_ id: String) async throws(CRIError) -> [String]? {
        let response: CRIPodSandboxStatusResponse = try await call(
            "PodSandboxStatus", CRIIdentifier(id))
        let network: CRIPodSandboxNetworkStatus = response.status.network
        let found = ([network.ip] + network.additionalIps.map(\.ip)).filter { !$0.isEmpty }
        let namespaces: CRINamespace = response.status.linux.namespaces
        let hasOwn: Bool = namespaces.hasOptions && namespaces.options.network != .node
        return found.isEmpty && hasOwn ? nil : found
    }

    public func stopSandbox(_ id: String) async throws(CRIError) {
        try await dispose("StopPodSandbox", id)
    }

    public func removeSandbox(_ id: String) async throws(CRIError) {
        try await dispose("RemovePodSandbox", id)
    }

    // MARK: Containers

    public func createContainer(
        _ request: CRICreateContainerRequest
    ) async throws(CRIError) -> String {
        let response: CRIIdentifier = try await call("CreateContainer", request)
        return response.id
    }

    public func startContainer(_ id: String) async throws(CRIError) {
        let _: CRIIdentifier = try await call("StartContainer", CRIIdentifier(id))
    }

    public func stopContainer(_ id: String, graceSeconds: Int64) async throws(CRIError) {
        var request = CRIStopContainerRequest()
        request.containerID = id
        request.timeout = graceSeconds
        let _: CRIIdentifier = try await call(
            "StopContainer", request, seconds: graceSeconds.saturatingAdd(120))
    }

    public func removeContainer(_ id: String) async throws(CRIError) {
        try await dispose("RemoveContainer", id)
    }

    public func reopenLog(_ id: String) async throws(CRIError) {
        let _: CRIIdentifier = try await call("ReopenContainerLog", CRIIdentifier(id))
    }

    public func containers(labels: [String: String]) async throws(CRIError) -> [CRIContainer] {
        var request = CRIListContainersRequest()
        request.filter.labelSelector = labels
        let response: CRIListContainersResponse = try await call("ListContainers", request)
        return response.containers
    }

    public func containerStatus(_ id: String) async throws(CRIError) -> CRIContainerStatus {
        let response: CRIContainerStatusResponse = try await call(
            "ContainerStatus", CRIIdentifier(id))
        return response.status
    }

    public func exec(
        _ id: String, command: [String], seconds: Int64
    ) async throws(CRIError) -> (code: Int32, output: String) {
        var request = CRIExecSyncRequest()
        request.containerID = id
        request.cmd = command
        request.timeout = seconds
        let response: CRIExecSyncResponse = try await call(
            "ExecSync", request, seconds: seconds.saturatingAdd(120))
        let output: Bytes = response.stdout + response.stderr
        let text = String(decoding: output, as: UTF8.self)
        // CRI-O reports a time-out as a result.
        if response.exitCode == -1, text == "command timed out" {
            throw CRIError(cause: .timedOut, description: text)
        }
        return (response.exitCode, text)
    }

    // MARK: Images

    public func images() async throws(CRIError) -> [CRIImage] {
        let response: CRIListImagesResponse = try await call(
            "ListImages", CRIIdentifier(), service: "Image")
        return response.images
    }

    public func image(_ name: String) async throws(CRIError) -> CRIImage? {
        let response: CRIImageStatusResponse = try await call(
            "ImageStatus", imageRequest(name), service: "Image")
        return response.hasImage ? response.image : nil
    }

    /// Returns a reference to the pulled image.
    public func pullImage(_ name: String, auth: CRIAuthConfig?) async throws(CRIError) -> String {
        var request: CRIPullImageRequest = imageRequest(name)
        if let auth { request.auth = auth }
        let response: CRIIdentifier = try await call(
            "PullImage", request, service: "Image", seconds: 3_600)
        return response.id
    }

    public func removeImage(_ name: String) async throws(CRIError) {
        let _: CRIIdentifier = try await call("RemoveImage", imageRequest(name), service: "Image")
    }

    /// All requests about one image carry it in the same field.
    private func imageRequest(_ name: String) -> CRIPullImageRequest {
        var request = CRIPullImageRequest()
        request.image.image = name
        return request
    }
}
