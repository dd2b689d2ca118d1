import Basics
import CEL
import Documents
import Identity
import Logging
import Views

/// Asks a server about requests with SubjectAccessReviews.
struct AccessWebhook: Sendable {
    private let name: String
    private let server: RemoteServer
    private let version: String
    private let timeoutMilliseconds: UInt64
    private let allowedMilliseconds: UInt64
    private let refusedMilliseconds: UInt64
    private let onFailure: AccessDecision.Verdict
    private var conditions: [CELProgram] = []
    private let cache: AnswerCache<AccessDecision> = AnswerCache()
    private let log: Logger

    /// Reads the `webhook` of an authorizer.
    init(_ setting: Setting, name: String, log: Logger) throws(ConfigurationError) {
        func lifetime(_ key: String, _ flag: String, _ standard: UInt64) throws(ConfigurationError)
            -> UInt64
        {
            let given: UInt64 = try setting[key].milliseconds() ?? 0
            return try setting[flag].flag() == false ? 0 : given == 0 ? standard : given
        }
        try setting.allow(
            "authorizedTTL", "cacheAuthorizedRequests", "unauthorizedTTL",
            "cacheUnauthorizedRequests", "timeout", "subjectAccessReviewVersion",
            "matchConditionSubjectAccessReviewVersion", "failurePolicy", "connectionInfo",
            "matchConditions")
        self.name = name
        self.log = log
        // Untyped: this is a configuration file.
        guard let timeout = try setting["timeout"].milliseconds(), (1...30_000).contains(timeout)
        else { throw setting["timeout"].fault("is required, and at most 30s") }
        timeoutMilliseconds = timeout
        allowedMilliseconds = try lifetime("authorizedTTL", "cacheAuthorizedRequests", 300_000)
        refusedMilliseconds = try lifetime("unauthorizedTTL", "cacheUnauthorizedRequests", 30_000)
        version = try setting["subjectAccessReviewVersion"].choice("v1", "v1beta1")
        onFailure =
            try setting["failurePolicy"].choice("NoOpinion", "Deny") == "Deny" ? .deny : .noOpinion
        let connection: Setting = setting["connectionInfo"]
        try connection.allow("type", "kubeConfigFile")
        _ = try connection["type"].choice("KubeConfigFile")
        let path: String = try connection["kubeConfigFile"].requiredText()
        guard path.hasPrefix("/") else {
            throw connection["kubeConfigFile"].fault("must be an absolute path")
        }
        server = try RemoteServer(kubeconfig: path)
        for condition in try setting["matchConditions"].list(countMax: 64) {
            _ = try setting["matchConditionSubjectAccessReviewVersion"].choice("v1")
            try condition.allow("expression")
            conditions.append(
                try condition["expression"].expression(
                    of: "request", Self.requestType, isCondition: true))
        }
    }

    /// Reads an AuthorizationConfiguration.
    static func chain(_ file: Setting, log: Logger) throws(ConfigurationError) -> [AuthorizerStep] {
        try file.expect(kind: "AuthorizationConfiguration")
        try file.allow("apiVersion", "kind", "authorizers")
        var steps: [AuthorizerStep] = []
        var (names, types): (Set<String>, Set<String>) = ([], [])
        // Untyped: this is a configuration file.
        for entry in try file["authorizers"].list() {
            let type: String = try entry["type"].choice(
                "Node", "RBAC", "Webhook", "AlwaysAllow", "AlwaysDeny")
            let name: String = try entry["name"].requiredText()
            guard names.insert(name).inserted else { throw entry["name"].fault("is repeated") }
            if type == "Webhook" {
                try entry.allow("type", "name", "webhook")
                let webhook = try AccessWebhook(entry["webhook"], name: name, log: log)
                steps.append(.external { await webhook.decide($0, $1) })
                continue
            }
            try entry.allow("type", "name")
            guard types.insert(type).inserted else { throw entry["type"].fault("is repeated") }
            switch type {
            case "Node": steps.append(.node)
            case "RBAC": steps.append(.rbac)
            case "AlwaysAllow": steps.append(.external { _, _ in AccessDecision(.allow) })
            // Despite its name it leaves the decision to the others, as in kube-apiserver.
            default: steps.append(.external { _, _ in AccessDecision(.noOpinion) })
            }
        }
        guard !steps.isEmpty else { throw file["authorizers"].fault("is required") }
        return steps
    }

    func decide(_ user: UserInfo, _ request: AccessRequest) async -> AccessDecision {
        var spec: JSON = Self.spec(user, request)
        do throws(SignInFailure) {
            guard try matches(spec) else { return AccessDecision(.noOpinion) }
            // Untyped: v1beta1 has no view.
            if version == "v1beta1" { (spec["group"], spec["groups"]) = (spec["groups"], nil) }
            return try await ask(spec)
        } catch {
            log.warning("authorization webhook \(name): \(error)")
            return AccessDecision(onFailure, failure: "the authorization webhook \(name) failed")
        }
    }

    /// One false condition decides, even if others fail.
    private func matches(_ spec: JSON) throws(SignInFailure) -> Bool {
        var failure: SignInFailure?
        for program in conditions {
            do {
                let result: Bool? = try program.evaluate(["request": CELValue(spec)]).boolValue
                if result == false { return false }
                if result == nil { failure = SignInFailure("a match condition is not a bool") }
            } catch {
                failure = SignInFailure("a match condition failed: \(error)")
            }
        }
        if let failure { throw failure }
        return true
    }

    private func ask(_ spec: JSON) async throws(SignInFailure) -> AccessDecision {
        let review: JSON = [
            "apiVersion": .string("authorization.k8s.io/" + version),
            "kind": "SubjectAccessReview", "spec": spec,
        ]
        let question: Bytes = review.bytes()
        if let known = cache.answer(to: question) { return known }
        let answer: JSON = try await server.call(
            body: question, timeoutMilliseconds: timeoutMilliseconds)
        let status = AuthorizationV1.SubjectAccessReview(answer).status
        guard AnyKind(answer).status != nil else { throw SignInFailure("the answer has no status") }
        let decision = AccessDecision(
            status.denied ? .deny : status.allowed ? .allow : .noOpinion,
            reason: String(status.reason.prefix(1_024)))
        cache.keep(
            decision, to: question,
            milliseconds: decision.verdict == .allow ? allowedMilliseconds : refusedMilliseconds)
        return decision
    }

    private static func spec(_ user: UserInfo, _ request: AccessRequest) -> JSON {
        var spec: JSON = ["user": .string(user.name), "uid": .string(user.uid)]
        spec["groups"] = .array(user.groups.map(JSON.string))
        spec["extra"] = .object(AuthenticationV1.UserInfo(user.json).extra)
        if let path = request.path {
            spec["nonResourceAttributes"] = ["path": .string(path), "verb": .string(request.verb)]
            return spec
        }
        let fields: KeyValuePairs<String, String> = [
            "namespace": request.namespace, "verb": request.verb, "group": request.group,
            "version": request.version.isEmpty ? "*" : request.version,
            "resource": request.resource, "subresource": request.subresource, "name": request.name,
        ]
        for (key, value) in fields { spec.set(.string(value), at: "resourceAttributes", key) }
        return spec
    }

    private static let requestType: CELType = {
        func object(_ name: String, texts: [String], _ others: [String: CELType] = [:]) -> CELType {
            var fields: [String: CELType] = others
            for text in texts { fields[text] = .string }
            return .object(CELObjectType("kubernetes." + name, fields: fields))
        }
        let resource: CELType = object(
            "ResourceAttributes",
            texts: ["namespace", "verb", "group", "version", "resource", "subresource", "name"],
            ["fieldSelector": .dyn, "labelSelector": .dyn])
        return object(
            "SubjectAccessReviewSpec", texts: ["user", "uid"],
            [
                "groups": .list(.string), "extra": .map(.string, .list(.string)),
                "resourceAttributes": resource,
                "nonResourceAttributes": object("NonResourceAttributes", texts: ["path", "verb"]),
            ])
    }()
}
