import Documents

/// Each of these returns a URL on the runtime's streaming server.
extension CRIClient {
    public func execURL(_ request: CRIExecRequest) async throws(CRIError) -> String {
        try await url("Exec", request)
    }

    public func attachURL(_ request: CRIAttachRequest) async throws(CRIError) -> String {
        try await url("Attach", request)
    }

    public func portForwardURL(sandbox: String) async throws(CRIError) -> String {
        try await url("PortForward", CRIIdentifier(sandbox))
    }

    private func url(_ method: String, _ request: any WireMessage) async throws(CRIError) -> String
    {
        let response: CRIIdentifier = try await call(method, request)
        return response.id
    }
}
