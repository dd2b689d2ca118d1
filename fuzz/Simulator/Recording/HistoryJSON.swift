import Basics
import Documents
import Keyspace

/// The requests that simulated clients make, and their responses, as `--history` writes them.
enum HistoryJSON {
    static func of(_ request: ClientRequest) -> JSON {
        switch request {
        case .command(let command): of(command)
        case .range(let range): of(Operation.range(range))
        case .reads(let transaction): of(Command.transaction(transaction))
        case .keepAlive(let id): ["type": "keepAlive", "lease": .integer(id)]
        }
    }

    private static func of(_ command: Command) -> JSON {
        switch command {
        case .transaction(let request):
            return [
                "type": "txn", "compare": .list(request.compares, of),
                "success": .list(request.success, of), "failure": .list(request.failure, of),
            ]
        case .commit(let request):
            return [
                "type": "commit", "compare": .list(request.guards, of),
                "success": .list(request.mutations, of),
            ]
        case .compact(let revision): return ["type": "compact", "revision": .integer(revision)]
        case .leaseGrant(let id, let seconds):
            return ["type": "grant", "lease": .integer(id), "ttl": .integer(seconds)]
        case .leaseRevoke(let id): return ["type": "revoke", "lease": .integer(id)]
        case .auth(.addUser): return ["type": "addRoot"]
        case .auth(.grantRole): return ["type": "grantRoot"]
        case .auth(.enable): return ["type": "enableAuth"]
        case .auth(.disable): return ["type": "disableAuth"]
        case .stamped(let stamp, let inner):
            var json: JSON = of(inner)
            json["user"] = .text(stamp.user)
            return json
        default: preconditionFailure("simulated clients do not send \(command)")
        }
    }

    private static func of(_ compare: Compare) -> JSON {
        var json: JSON = ["key": .text(compare.range.start)]
        switch (compare.relation, compare.target) {
        case (.equal, .value(let value)): json["value"] = .text(value)
        case (.equal, .version(let version)): json["version"] = .integer(version)
        case (.equal, .modRevision(let revision)): json["modRevision"] = .integer(revision)
        case (.equal, .createRevision(let revision)): json["createRevision"] = .integer(revision)
        case (.less, .modRevision(let revision)): json["unchangedSince"] = .integer(revision - 1)
        default: preconditionFailure("simulated clients do not send \(compare)")
        }
        json["end"] = of(compare.range, type: "")["end"]
        return json
    }

    private static func of(_ condition: CommitRequest.Guard) -> JSON {
        guard case .modRevision(let key, let revision) = condition else {
            preconditionFailure("simulated clients do not send \(condition)")
        }
        return of(Compare(.key(key), .equal, .modRevision(revision)))
    }

    private static func of(_ mutation: CommitRequest.Mutation) -> JSON {
        switch mutation {
        case .put(let key, let value, let lease):
            ["type": "put", "key": .text(key), "value": .text(value), "lease": .integer(lease)]
        case .delete(let key): of(.key(key), type: "delete")
        }
    }

    private static func of(_ operation: Operation) -> JSON {
        var json: JSON
        switch operation {
        case .put(let put):
            json = of(CommitRequest.Mutation.put(key: put.key, value: put.value, lease: put.lease))
            json["wantsPrevious"] = .bool(put.wantsPrevious)
        case .deleteRange(let request):
            json = of(request.range, type: "delete")
            json["wantsPrevious"] = .bool(request.wantsPrevious)
        case .range(let request):
            json = of(request.range, type: "range")
            if request.revision != 0 { json["revision"] = .integer(request.revision) }
            if request.limit != 0 { json["limit"] = .integer(request.limit) }
            if request.isSerializable { json["local"] = true }
        case .transaction(let request): json = of(Command.transaction(request))
        }
        return json
    }

    private static func of(_ range: KeyRange, type: String) -> JSON {
        var json: JSON = ["type": .string(type), "key": .text(range.start)]
        switch range.end {
        case .single: break
        case .before(let end): json["end"] = .text(end)
        case .unbounded: json["end"] = ""
        }
        return json
    }

    /// Returns nil if the reply says nothing of the store's state.
    static func response(_ reply: ClientReply) -> JSON? {
        switch reply {
        case .failed, .result(.none), .result(.hash): nil
        case .keptAlive(let seconds): ["ttl": .integer(seconds)]
        case .range(let range):
            ["revision": .integer(range.revision), "kvs": .list(range.keyValues, of)]
        case .result(.transaction(.success(let response))):
            of(OperationResponse.transaction(response))
        case .result(.commit(.success(.committed(_, let revision)))):
            ["revision": .integer(revision), "succeeded": true]
        case .result(.commit(.success(.guardFailed(_, let revision)))):
            ["revision": .integer(revision), "succeeded": false]
        case .result(.revision(.success(let revision))), .result(.auth(.success(let revision))):
            ["revision": .integer(revision)]
        case .result(.lease(.success(let lease))): ["lease": .integer(lease.id)]
        case .result(.transaction(.failure(let error))), .result(.commit(.failure(let error))),
            .result(.revision(.failure(let error))), .result(.auth(.failure(let error))),
            .result(.lease(.failure(let error))):
            ["error": .string(error.message)]
        }
    }

    private static func of(_ response: OperationResponse) -> JSON {
        switch response {
        case .range(let range): .list(range.keyValues, of)
        case .put(let put): put.previous.map { [of($0)] } ?? []
        case .deleteRange(let deletion): .list(deletion.previous, of)
        case .transaction(let inner):
            [
                "revision": .integer(inner.revision), "succeeded": .bool(inner.succeeded),
                "results": .list(inner.responses, of),
            ]
        }
    }

    static func of(_ item: KeyValue) -> JSON {
        [
            "key": .text(item.key), "value": .text(item.value),
            "createRevision": .integer(item.createRevision),
            "modRevision": .integer(item.modRevision), "version": .integer(item.version),
            "lease": .integer(item.lease),
        ]
    }
}

extension JSON {
    static func number(_ value: some BinaryInteger) -> JSON { .integer(Int64(clamping: value)) }

    static func text(_ bytes: Bytes) -> JSON { .string(String(decoding: bytes, as: UTF8.self)) }

    static func list<Item>(_ items: [Item], _ json: (Item) -> JSON) -> JSON {
        .array(items.map(json))
    }
}
