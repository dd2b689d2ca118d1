import Basics
import Fairness
import HTTP
import Identity
import Kinds
import NIOCore
import Objects
import Pipeline
import RBAC
import Store
import Tokens

/// The short way for gets, lists by label, creates, updates and patches of built-in objects, when
/// the cache suffices to authorize them. It refuses nothing: all else goes the full way.
extension APIServer {
    /// Answers a get without a task. Returns false, having done nothing, if it cannot.
    func answerGet(_ head: HTTPRequestHead, _ stream: any HTTPServerStream) -> Bool {
        guard head.method == "GET", head.query.isEmpty, let key = Clearance.Key(head),
            let cleared: Clearance = clearance(key, head), let success = cleared.success
        else { return false }
        let started: MonotonicTime = .now()
        let claim: FlowControl.Claim? = flowControl.claim(cleared.grounds.flow)
        if let claim, !claim.isSeated {
            flowControl.release(claim)
            return false
        }
        metrics.requestStarted()
        let name: String = key.name
        let request = RangeRequest(
            .key(cleared.kind.key(namespace: cleared.info.namespace, name: name)))
        LoopExecutor.run(on: stream) {
            service.store.range(request) { [self] result in
                do throws(APIError) {
                    let body: Bytes = try Self.body(result, name, cleared)
                    if let claim { flowControl.release(claim) }
                    var headers: HTTPHeaders = success.headers
                    headers.add("content-length", String(body.count))
                    stream.respond(status: 200, headers: headers, body: ByteBuffer(bytes: body))
                    metrics.requestEnded(success.durations, started: started)
                } catch {
                    finish(
                        cleared, name, .failure(error), claim, HTTPResponseWriter(stream), started)
                }
            }
        }
        return true
    }

    private static func body(
        _ result: Result<RangeResponse, StoreError>, _ name: String, _ cleared: Clearance
    ) throws(APIError) -> Bytes {
        switch result {
        case .failure(let error): throw APIError(error)
        case .success(let response):
            guard let found = response.keyValues.first else { throw .notFound(cleared.kind, name) }
            return try cleared.representation.body(StoredItem(kind: cleared.kind, keyValue: found))
        }
    }

    /// The same for a write.
    func answerWrite(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async -> Bool {
        guard request.head.method != "GET", !request.isTooLarge,
            request.body.count <= Self.briefBodyBytesMax, let key = Clearance.Key(request.head)
        else { return false }
        let query = QueryParameters(request.head.query)
        guard !query.has("timeout"), !query.has("includeObject"),
            let cleared: Clearance = clearance(key, request.head)
        else { return false }
        let started: MonotonicTime = .now()
        metrics.requestStarted()
        var info: RequestInfo = cleared.info
        (info.path, info.name) = (key.path, key.name)
        let context = RequestContext(
            info: info, query: query, request: request, identity: cleared.identity,
            representation: cleared.representation, kind: cleared.kind)
        let claim: FlowControl.Claim? = flowControl.claim(cleared.grounds.flow)
        let result: Result<APIResponse?, APIError>
        do {
            if let claim { try await flowControl.wait(for: claim) }
            result = .success(try await service.handle(context, writer))
        } catch {
            result = .failure(error)
        }
        finish(cleared, info.name, result, claim, writer, started)
        return true
    }

    /// The same for a list by label. A field selector would be part of what is authorized.
    func answerList(_ request: HTTPRequest, _ writer: HTTPResponseWriter) async -> Bool {
        guard request.head.method == "GET", !request.isTooLarge, request.body.isEmpty else {
            return false
        }
        let query = QueryParameters(request.head.query)
        guard query.has("labelSelector"), query.hasOnly(Self.listParameters),
            let key = Clearance.Key(request.head),
            let cleared: Clearance = clearance(key, request.head)
        else { return false }
        let started: MonotonicTime = .now()
        metrics.requestStarted()
        let (info, kind): (RequestInfo, ResourceKind) = (cleared.info, cleared.kind)
        let context = RequestContext(
            info: info, query: query, request: request, identity: cleared.identity,
            representation: cleared.representation, kind: kind)
        let claim: FlowControl.Claim? = flowControl.claim(cleared.grounds.flow)
        var response: APIResponse
        do {
            if let claim { try await flowControl.wait(for: claim) }
            if !info.namespace.isEmpty {
                try await checkPastVersion(info, query, kind, cleared.identity.info)
            }
            response = try await service.list(context)
            if response.remainder != nil, let claim { try flowControl.beginLongList(claim) }
        } catch {
            finish(cleared, "", .failure(error), claim, writer, started)
            return true
        }
        if let claim { flowControl.release(claim) }
        defer { if response.remainder != nil, let claim { flowControl.endLongList(claim) } }
        response.name(cleared.grounds.flow.uids)
        let encoded: APIResponse = response.encoded(as: cleared.representation, kind)
        let failure: APIError? = await send(encoded, to: writer, path: info.path)
        metrics.requestEnded(info, isKnown: true, code: failure?.code ?? 200, started: started)
        return true
    }

    private static let listParameters: [String] = [
        "labelSelector", "limit", "continue", "resourceVersion", "resourceVersionMatch",
    ]

    private func finish(
        _ cleared: Clearance, _ name: String, _ result: Result<APIResponse?, APIError>,
        _ claim: FlowControl.Claim?, _ writer: HTTPResponseWriter, _ started: MonotonicTime
    ) {
        if let claim { flowControl.release(claim) }
        var info: RequestInfo = cleared.info
        info.name = name
        var response: APIResponse?
        switch result {
        case .success(let given): response = given
        case .failure(let error):
            response = APIResponse(error)
            guard error.code >= 500 else { break }
            let path = String(
                decoding: cleared.key.path.utf8.prefix(cleared.key.collectionBytes), as: UTF8.self)
            options.log.warning("\(cleared.key.method) \(path)\(name): \(error.code) \(error)")
        }
        response?.name(cleared.grounds.flow.uids)
        response?.encoded(as: cleared.representation, cleared.kind).send(to: writer)
        metrics.requestEnded(info, isKnown: true, code: response?.status ?? 200, started: started)
    }

    private func clearance(_ key: Clearance.Key, _ head: HTTPRequestHead) -> Clearance? {
        guard options.auditLog == nil, options.clearsRequests, !options.isOutOfService() else {
            return nil
        }
        var found: Clearance? = clearances.find(key)
        if let known: Clearance = found, !holds(known.grounds) { found = nil }
        guard let cleared: Clearance = found ?? clear(key, head),
            case .success(nil) = Result(catching: { try aggregatedAPI(for: cleared.info) })
        else { return nil }
        if found == nil { clearances.keep(cleared) }
        return cleared
    }

    private func holds(_ grounds: borrowing Clearance.Grounds) -> Bool {
        if let token = grounds.token, !access.tokens.holds(token, now: .now()) { return false }
        if let version = grounds.rolesVersion, version != access.authorizer.rolesVersion {
            return false
        }
        return flowControl.isCurrent(grounds.flow)
    }

    private func clear(_ key: Clearance.Key, _ head: HTTPRequestHead) -> Clearance? {
        var user: UserInfo = Identity(head.peer).info
        var token: TokenService.Standing?
        if head.peer?.commonName.isEmpty != false {
            token = head.headers.bearerToken.flatMap { access.tokens.standing($0, now: .now()) }
            guard let token else { return nil }
            user = token.user
        }
        let query = QueryParameters("")
        var info = RequestInfo(method: head.method, path: head.path, query: query)
        guard info.target == .resource, info.subresource.isEmpty, info.name == key.name,
            let kind = Kinds.find(group: info.group, version: info.version, plural: info.resource),
            Self.isPlain(info, kind),
            let wanted = try? Representation(accept: key.accept, query: query, kind: kind)
        else { return nil }
        let named: RequestInfo = info
        info.name = ""
        let action: AccessRequest = info.action(query, kind)
        var rolesVersion: UInt64?
        if !user.isMaster {
            rolesVersion = access.authorizer.rolesVersion(allowing: user, onAnyName: action)
            guard rolesVersion != nil else { return nil }
        }
        let flow: FlowControl.Flow = flowControl.classify(user, action)
        var empty = APIResponse(body: [])
        empty.name(flow.uids)
        return Clearance(
            key, Clearance.Grounds(token: token, rolesVersion: rolesVersion, flow: flow), info,
            kind,
            Identity(info: user), wanted,
            success: info.verb == "get"
                ? (
                    empty.encoded(as: wanted, kind).allHeaders,
                    metrics.durations(named, isKnown: true, code: 200)
                ) : nil)
    }

    /// Whether every name in the collection is served alike, from its key in the store.
    private static func isPlain(_ info: RequestInfo, _ kind: ResourceKind) -> Bool {
        ["get", "list", "create", "update", "patch"].contains(info.verb)
            && kind.verbs.contains(info.verb)
            && kind.isStored && info.isBrief(kind) && info.group != UsageKinds.group
            && ![.namespace, .binding, .componentStatus].contains(kind)
            && (info.namespace.isEmpty
                ? !kind.isNamespaced || info.verb == "list" : kind.isNamespaced)
    }
}
