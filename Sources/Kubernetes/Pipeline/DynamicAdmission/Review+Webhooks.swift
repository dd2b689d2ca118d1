import Basics
import CEL
import Documents
import Identity
import Objects
import Pipeline
import Streams
import Views

extension Review {
    struct Call: Sendable {
        let webhook: Webhook
        let version: ResourceKind
        let document: JSON
    }

    /// Nil if the webhook does not want this request.
    func prepare(_ webhook: Webhook) async throws(APIError) -> Call? {
        guard let version: ResourceKind = try await match(webhook.matcher) else { return nil }
        let document: JSON = try await self.document(as: version)
        let scope: Evaluation = try await evaluation(of: document, using: webhook.usedVariables)
        do {
            guard try scope.meets(webhook.conditions) else { return nil }
        } catch {
            if webhook.failsOpen { return nil }
            throw refusal(
                "a match condition of webhook \"\(webhook.name)\" failed: \(error)",
                reason: "Forbidden")
        }
        guard session.callsWebhooks else { throw AdmissionSession.needsWebhook }
        return Call(webhook: webhook, version: version, document: document)
    }

    func mutate(with call: Call) async throws(APIError) {
        let answer = await call.webhook.call(call.document, mayPatch: true, using: backends)
        guard let encoded = try settle(answer, call.webhook)?.patch.ifPresent else { return }
        do {
            let patch: JSON = try JSON.parse(Base64.decode(encoded).get())
            if patch.isNull || patch.arrayValue?.isEmpty == true { return }
            let shown: JSON = AdmissionV1.AdmissionRequest(call.document).object ?? .null
            if shown.isNull { throw WebhookFailure("a delete has no object to change") }
            let patched: JSON = try JSONPatch(patch).apply(to: shown)
            if patched != shown { try await request.accept(patched, in: call.version) }
        } catch {
            try settle(.failure(WebhookFailure("invalid patch: \(error)")), call.webhook)
        }
    }

    /// Calls the webhooks concurrently.
    func validate(webhooks: [Webhook]) async throws(APIError) {
        var calls: [Call] = []
        for webhook in webhooks {
            if let call: Call = try await prepare(webhook) { calls.append(call) }
        }
        if calls.isEmpty { return }
        var first: APIError?
        for (index, answer) in await Self.answers(to: calls, using: backends) {
            do { try settle(answer, calls[index].webhook) } catch { first = first ?? error }
        }
        if let first { throw first }
    }

    private static func answers(to calls: [Call], using backends: BackendClient) async -> [(
        Int, Webhook.Answer
    )] {
        await withTaskGroup(of: (Int, Webhook.Answer).self) { tasks in
            for (index, call) in calls.enumerated() {
                tasks.addTask {
                    (
                        index,
                        await call.webhook.call(call.document, mayPatch: false, using: backends)
                    )
                }
            }
            var answers: [(Int, Webhook.Answer)] = []
            for await answer in tasks { answers.append(answer) }
            return answers
        }
    }

    /// Returns a response that allows the request, or nil for a failure that is ignored.
    @discardableResult
    private func settle(_ answer: Webhook.Answer, _ webhook: Webhook) throws(APIError)
        -> AdmissionV1.AdmissionResponse?
    {
        switch answer {
        case .failure(let failure):
            // Programs look for either phrase.
            let message: String =
                "failed calling webhook \"\(webhook.name)\": failed to call webhook: \(failure)"
            // A client must not get past a webhook by hanging up.
            guard webhook.failsOpen, !Task.isCancelled else { throw .internalError(message) }
            log.warning("ignored: " + message)
            AuditAnnotations.add(webhook.name + "/failed-open", failure.description)
            return nil
        case .success(let response):
            session.warnings += response.warnings.compactMap(\.ifPresent)
            for (key, value) in response.auditAnnotations.sorted(by: <) {
                AuditAnnotations.add("\(webhook.name)/\(key)", value)
            }
            if response.allowed { return response }
            session.isDeniedByWebhook = true
            throw webhook.denial(response.status)
        }
    }
}
