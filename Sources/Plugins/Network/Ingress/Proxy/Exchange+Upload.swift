import Basics
import IngressRoutes
import Logging
import NIOCore

/// Requests whose bodies are collected before a backend gets them.
extension Exchange {
    /// Whether the request waits for the rest of its body. It is then attempted again.
    ///
    /// A body without a length may be one half of a conversation, so it waits only where an
    /// annotation asks for that. An HTTP/2 backend needs no worker for a waiting stream.
    func holdsBody(for backend: Backend) -> Bool {
        guard mayHoldBody, original.framing != .length(0) else { return false }
        mayHoldBody = false
        var isWanted: Bool = policy?.buffersRequests == true
        if case .length(let count) = request.framing {
            isWanted = count <= HeldBody.bytesMax && policy?.buffersRequests != false
        }
        guard isWanted, mirroredTo == nil, !request.isUpgrade, !backend.list.speaksHTTP2,
            !backend.endpoints.isEmpty
        else { return false }
        ruleState?.backendDeadline.take()?.cancel()
        held = HeldBody(for: namespace, on: worker) { self.resumeRequest() }
        resumeClient()
        return true
    }

    /// Chooses a backend once the body has ended, and gives it as much as it has room for.
    func advanceHeldBody() {
        guard let body = held else { return }
        if !body.isReleased, body.isComplete || body.isFull {
            body.isReleased = true
            return attempt()
        }
        do {
            while isBackendWritable, let piece = try body.next() { forward(piece) }
        } catch {
            worker.log.warning("\(original.host): \(error)")
            return refuse(Refusal(500, "the request's body cannot be read from the disk"))
        }
        guard held === body, body.isReleased, body.isEmpty else { return }
        held = nil
        if body.isComplete { forwardEnd() }
    }
}
