extension CRIClient {
    /// The runtime's own JSON description of a container, which has its `pid`.
    public func containerInfo(_ id: String) async throws(CRIError) -> String? {
        var request = CRIContainerStatusRequest()
        request.containerID = id
        request.verbose = true
        let response: CRIContainerStatusResponse = try await call(
            "ContainerStatus", request, seconds: 10)
        return response.info["info"]
    }

    public func statistics(labels: [String: String]) async throws(CRIError) -> [CRIContainerStats] {
        // The two requests have their label selectors in the same field.
        var request = CRIListPodSandboxRequest()
        request.filter.labelSelector = labels
        let response: CRIListContainerStatsResponse = try await call(
            "ListContainerStats", request, seconds: 10)
        return response.stats
    }

    public func imageDirectory() async throws(CRIError) -> String? {
        let response: CRIImageFsInfoResponse = try await call(
            "ImageFsInfo", CRIIdentifier(), service: "Image", seconds: 10)
        return response.imageFilesystems.first?.fsID.id
    }

    public func updateContainer(
        _ id: String, resources: CRILinuxContainerResources
    ) async throws(CRIError) {
        var request = CRIUpdateContainerResourcesRequest()
        request.containerID = id
        request.linux = resources
        let _: CRIIdentifier = try await call("UpdateContainerResources", request)
    }
}
