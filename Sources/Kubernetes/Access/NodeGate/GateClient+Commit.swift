package import Pipeline
package import Store

extension GateClient {
    /// Passes one commit through the gate, on the caller's task.
    package func commit(_ request: CommitRequest, through pipeline: WritePipeline)
        async throws(StoreError) -> CommitResponse
    {
        try await GatedCommit(client: self, pipeline: pipeline, request: request).run()
    }
}
