import Audit
import Basics
import CustomResources
import Fairness
import HTTP
import Logging
import NIOCore
import Objects
import Pipeline
import PortRoutes
import Store
import Tokens

/// The stages that make the response and send it.
extension Exchange {
    private static let briefBodyBytesMax: Int = 16 << 10

    func route() throws(APIError) -> Step {
        guard portRoute == nil else { return .wait }
        if deadline == nil, !plan.isStream { _ = try query.timeoutMilliseconds() }
        guard plan.isOwnResource else { return .wait }
        return try server.aggregatedAPI(for: info) == nil ? .next : .wait
    }

    /// Serves aggregated APIs, usage figures, and paths that name no resource.
    func waitForOtherHandler() async throws(APIError) {
        if let portRoute { return await waitForResponse(of: portRoute) }
        let api: AggregatedAPI? = try server.aggregatedAPI(for: info)
        if api == nil, plan.isOwnResource { return }
        skipResourceStages()
        let isBrief: Bool = info.isHealthCheck || (api == nil && info.isDocument)
        // A write that was admitted finishes and answers, even if it ends its own credential.
        let isOwnWrite: Bool =
            request.head.method != "GET" && (info.isHistoryCall || info.path == AccessGrant.path)
        if !isBrief { prepareForHandler(endsWithCredential: !isOwnWrite) }
        response = try await offLoop(if: !isBrief) {
            () async throws(APIError) -> APIResponse? in
            if let api {
                guard deadline?.claim() != false else { throw RequestDeadline.error }
                return try await api.forward(request, info, as: user, writer())
            }
            if info.target == .resource { return try await server.usage.respond(request.head) }
            if info.path == AccessGrant.path {
                let call = GrantCall(
                    pipeline: server.pipeline, access: server.access,
                    podSecurity: server.podSecurity, caller: user)
                let method: String = request.head.method
                return APIResponse(
                    json: try await call.respond(method: method, query, body: request.body))
            }
            guard info.isHistoryCall else { return try await server.path(request, info, query) }
            return try await server.history(
                request, info, query, Identity(info: user), audit?.touched)
        }
    }

    /// For a handler that may last, pass the request on, or send the response's head itself.
    private func prepareForHandler(endsWithCredential: Bool = true) {
        if endsWithCredential { monitorCredential() }
        request.head.headers.removeCredentials()
        if let id: String = audit?.record?.id { request.head.headers.auditID = id }
        guard plan.isStream, chargedBytes == 0 else { return }
        let isOwnWatch: Bool = info.verb == "watch" && !isRoutedElsewhere
        chargedBytes = isOwnWatch ? ConnectionPool.watchBytes : ConnectionPool.relayBytes
        // Selectors take several times their text once they are parsed.
        chargedBytes += 16 * request.head.query.utf8.count
        stream.pass?.charge(chargedBytes)
    }

    func resolve() -> Step {
        guard let target else { return .wait }
        guard target.isCustom else { return .next }
        guard let newest: Int64 = server.service.store.newestRevision else { return .wait }
        return server.customKinds.reflects(newest) && info.kind === target.kind ? .next : .wait
    }

    func waitForKind() async throws(APIError) {
        let kind: ResourceKind = try await offLoop {
            () async throws(APIError) in try await server.resolve(info, known: target?.kind)
        }
        if kind !== target?.kind {
            target = ResourceTarget(kind, info, request.head, query, server.service.representations)
        }
    }

    /// The store answers a get by a callback, often before this returns.
    func handle() throws(APIError) -> Step {
        guard let target else { throw .unknownPath }
        if let fault: APIError = target.fault { throw fault }
        guard target.readsObject else { return .wait }
        var range = RangeRequest(.key(target.kind.key(namespace: info.namespace, name: info.name)))
        range.isSerializable = try query["resourceVersion"].map(parsedResourceVersion) == 0
        assertOwner(isOnLoop)
        LoopExecutor.run(on: stream) { server.service.store.range(range) { self.received($0) } }
        return .handedOver
    }

    private func received(_ result: Result<RangeResponse, StoreError>) {
        switch result {
        case .failure(let error): proceed(after: APIError(error))
        case .success(let read) where read.keyValues.isEmpty:
            proceed(after: target.map { .notFound($0.kind, info.name) })
        case .success(let read):
            item = ReadItem(read.keyValues[0])
            proceed()
        }
    }

    func waitForHandler() async throws(APIError) {
        guard let target else { throw .unknownPath }
        let hidden: Int64 = try await server.checkPastVersion(info, query, target.kind, user)
        if plan.isStream { prepareForHandler() }
        let context = RequestContext(
            info: info, query: query, request: request, identity: Identity(info: user),
            representation: target.representation, kind: target.kind,
            representations: server.service.representations,
            backlog: plan.isStream ? LoopBacklog(of: stream) : nil, lastHiddenRevision: hidden)
        let writer: HTTPResponseWriter? = plan.isStream ? self.writer() : nil
        if target.isBrief, request.body.count <= Self.briefBodyBytesMax {
            response = try await server.service.handle(context, writer)
        } else {
            response = try await offLoop {
                () async throws(APIError) in try await server.service.handle(context, writer)
            }
        }
    }

    func present() throws(APIError) -> Step {
        guard let item, let target else { return .next }
        if target.isCustom,
            try target.kind.custom?.isCurrent(
                item.stored(as: target.kind).stored, revision: item.revision) == false
        {
            return .wait
        }
        response = APIResponse(body: try target.representer.body(item))
        return .next
    }

    func waitForConversion() async throws(APIError) {
        guard let item, let target else { return }
        let representer: Representer = target.representer
        response = APIResponse(body: try representer.body(await representer.presented([item])[0]))
    }

    func limitList() async throws(APIError) {
        if audit?.record?.level == AuditPolicy.Level.requestResponse {
            var whole: APIResponse? = response.take()
            try await whole?.gather()
            response = whole
        } else if let claim {
            try await server.flowControl.beginLongList(claim)
            isLongList = true
        }
    }

    /// Decides what the client is told, and gives up the seat.
    func conclude() -> Step {
        // Work that the deadline has cancelled fails in any way.
        if failure != nil, deadline?.hasPassed == true { failure = RequestDeadline.error }
        if let failure, failure.code >= 500 {
            server.options.log.warning(
                "\(request.head.method) \(request.head.path): \(failure.code) \(failure)")
        }
        if deadline?.claim() == false {
            (response, failure) = (nil, RequestDeadline.error)
        } else if let failure, usedWriter?.hasStarted != true {
            response = APIResponse(failure)
            if hasOverlongBody { response?.headers.set("connection", "close") }
            for field in portRoute?.refusalHeaders ?? [:] {
                response?.headers.set(field.name, field.value)
            }
        } else if failure != nil {
            usedWriter?.abort()
        }
        if let claim { server.flowControl.release(claim) }
        return audit?.touched == nil ? .next : .wait
    }

    /// The transport closes an HTTP/1.1 connection rather than discard so long a body.
    private var hasOverlongBody: Bool {
        let length: Int? = request.head.headers.first("content-length").flatMap { Int($0) }
        return !request.head.isHTTP2 && length ?? 0 > Limits.apiBodyBytesMax
    }

    /// The status that a handler has sent itself. One that took over the connection has sent 101.
    private var streamedStatus: Int? {
        guard let usedWriter, usedWriter.hasStarted else { return nil }
        return usedWriter.status ?? (request.head.headers.first("upgrade") == nil ? nil : 101)
    }

    func auditEnd() -> Step {
        audit?.end(response, failure, status: streamedStatus ?? status, requestBody: request.body)
        // From here on, the client decides how long the request lasts.
        request.body = []
        body?.release()
        return writeAudit()
    }

    func send() -> Step {
        guard var response: APIResponse = response.take() else {
            if usedWriter?.hasStarted == true {
                usedWriter?.finish()
            } else if failure == nil {
                writer().respond(status: 500)
            }
            return .next
        }
        if !isRoutedElsewhere, response.body.count > APIResponse.uncompressedBytesMax {
            response.isCompressed = request.head.headers.acceptsGzip
        }
        if portRoute == nil, query.asksForIndentation {
            // These describe the body as it is.
            let fixed: [String] = ["content-encoding", "content-length", "etag"]
            response.isIndented = !response.headers.contains { fixed.contains($0.name) }
        }
        status = response.status
        // swift-nio hands in the next pipelined request from within the end of a response, unless
        // the request is still being read. Answering in place could then recurse without bound.
        let mayRecurse: Bool = !hasWaited && !request.head.isHTTP2 && !request.head.endsRequest
        guard response.isOnePiece, !mayRecurse else {
            self.response = response
            return .wait
        }
        if response.isBare, target === plan.target, var headers: HTTPHeaders = plan.headers {
            if let id: String = auditID { headers.auditID = id }
            response.send(on: stream, headers: headers)
        } else {
            let finished: APIResponse = finished(response)
            finished.send(on: stream, headers: finished.allHeaders)
        }
        return .next
    }

    func waitForClient() async {
        monitorCredential()
        do {
            try await response.map(finished)?.stream(to: writer(), on: stream)
        } catch {
            writer().abort()
            server.options.log.warning("\(request.head.path): the list is incomplete: \(error)")
            failure = error
        }
    }

    func end() -> Step {
        deadline?.end()
        if chargedBytes > 0 { stream.pass?.charge(-chargedBytes) }
        if let ticket { entrance.credentials.release(ticket) }
        if isLongList, let claim { server.flowControl.endLongList(claim) }
        if let turn { server.historyTurns.end(turn) }
        let code: Int = failure?.code ?? status
        // The connection keeps this object until its client has read everything.
        (response, item) = (nil, nil)
        guard portRoute == nil else { return .handedOver }
        let durations: Histogram =
            (code == 200 ? plan.durations : nil)
            ?? server.metrics.durations(info, isKnown: plan.target != nil, code: code)
        server.metrics.requestEnded(durations, started: started)
        return .handedOver
    }

    private func finished(_ response: APIResponse) -> APIResponse {
        var named: APIResponse = response
        named.name(claim?.uids)
        if let id: String = auditID { named.headers.auditID = id }
        return target.map { named.encoded(as: $0.representation, $0.kind) } ?? named
    }
}
