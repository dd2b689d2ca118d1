import Basics
import Documents
import HTTP
import Objects

/// One request for a resource, with everything that was read from its head.
final class RequestContext: Sendable {
    let info: RequestInfo
    let query: QueryParameters
    let request: HTTPRequest
    let identity: Identity
    let representation: Representation
    let kind: ResourceKind
    let representations: RepresentationCache
    /// Nil unless the response is a stream.
    let backlog: LoopBacklog?
    /// A watch ends with status 410 in place of an event up to this revision.
    let lastHiddenRevision: Int64

    init(
        info: RequestInfo, query: QueryParameters, request: HTTPRequest, identity: Identity,
        representation: Representation, kind: ResourceKind, representations: RepresentationCache,
        backlog: LoopBacklog?, lastHiddenRevision: Int64
    ) {
        self.info = info
        self.query = query
        self.request = request
        self.identity = identity
        self.representation = representation
        self.kind = kind
        self.representations = representations
        self.backlog = backlog
        self.lastHiddenRevision = lastHiddenRevision
    }

    var body: Bytes { request.body }
    var contentType: String { request.head.headers.first("content-type") ?? "" }

    /// `dryRun=All`: everything but the write.
    func isDryRun() throws(APIError) -> Bool {
        for value in query.all("dryRun") where value != "All" {
            throw invalidOption(.notSupported("dryRun", value, ["All"]))
        }
        return !query.all("dryRun").isEmpty
    }

    func fieldValidation() throws(APIError) -> FieldValidation {
        guard let text = query["fieldValidation"] else { return .warn }
        guard let value = FieldValidation(rawValue: text) else {
            throw invalidOption(
                .notSupported("fieldValidation", text, ["", "Ignore", "Strict", "Warn"]))
        }
        return value
    }

    func invalidOption(_ error: FieldError) -> APIError {
        .invalid(kind: optionsKind, group: "meta.k8s.io", error)
    }

    private var optionsKind: String {
        switch info.verb {
        case "create": "CreateOptions"
        case "patch": "PatchOptions"
        case "delete", "deletecollection": "DeleteOptions"
        default: "UpdateOptions"
        }
    }
}
