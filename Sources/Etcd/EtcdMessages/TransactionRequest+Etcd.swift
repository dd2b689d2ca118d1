public import Basics
public import Documents
public import Store

extension TransactionRequest: ProtobufEncodable, ProtobufDecodable {
    public static var messageName: String { "TxnRequest" }

    public func encode(to writer: inout ProtobufWriter) {
        for compare in compares { writer.write(1, compare) }
        for operation in success { writer.write(2, operation) }
        for operation in failure { writer.write(3, operation) }
    }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        var parts = 0
        try self.init(from: &reader, depth: 0, &parts)
    }

    /// - Parameter parts: compares and operations so far, of all transactions of the request. They
    ///   take many times the memory of their bytes, so that too many are not even read.
    fileprivate init(
        from reader: inout ProtobufReader, depth: Int, _ parts: inout Int
    ) throws(DecodingFailure) {
        guard depth < Limits.transactionDepthMax else {
            throw reader.failure("transactions nested too deep", .tooMany)
        }
        self.init(success: [])
        while let field = try reader.next() {
            parts += 1
            guard parts <= Limits.transactionPartsMax else {
                throw reader.failure("too many operations", .tooMany)
            }
            switch field {
            case 1: compares.append(try Compare(within: &reader))
            case 2: success.append(try operation(&reader, depth, &parts))
            case 3: failure.append(try operation(&reader, depth, &parts))
            default: try reader.skip()
            }
        }
    }
}

private func operation(
    _ reader: inout ProtobufReader, _ depth: Int, _ parts: inout Int
) throws(DecodingFailure) -> Operation {
    var reader = try reader.message("RequestOp")
    var operation: Operation?
    while let field = try reader.next() {
        switch field {
        case 1: operation = .range(try RangeRequest(within: &reader))
        case 2: operation = .put(try PutRequest(within: &reader))
        case 3: operation = .deleteRange(try DeleteRangeRequest(within: &reader))
        case 4:
            var inner = try reader.message("TxnRequest")
            operation = .transaction(
                try TransactionRequest(from: &inner, depth: depth + 1, &parts))
        default: try reader.skip()
        }
    }
    guard let operation else { throw reader.failure("empty operation", .emptyChoice) }
    return operation
}

extension Operation: ProtobufEncodable {
    public func encode(to writer: inout ProtobufWriter) {
        switch self {
        case .range(let request): writer.write(1, request)
        case .put(let request): writer.write(2, request)
        case .deleteRange(let request): writer.write(3, request)
        case .transaction(let request): writer.write(4, request)
        }
    }
}

extension TransactionResponse: ProtobufDecodable {
    public static var messageName: String { "TxnResponse" }

    public func encode(to writer: inout ProtobufWriter, header: ResponseHeader) {
        writer.write(1, header)
        encodeBehindHeader(to: &writer)
    }

    func encodeBehindHeader(to writer: inout ProtobufWriter) {
        var now = hasChanged ? revision - 1 : revision
        encodeBehindHeader(to: &writer, revision, &now)
    }

    /// Answers within carry the revision alone, as it was then: it rises with the first change.
    /// Transactions among them carry none.
    private func encodeBehindHeader(
        to writer: inout ProtobufWriter, _ end: Int64, _ now: inout Int64
    ) {
        writer.write(2, succeeded)
        for response in responses {
            writer.write(3) { operation in
                switch response {
                case .range(let range):
                    let header = ResponseHeader(revision: now)
                    operation.write(1) { range.encode(to: &$0, header: header) }
                case .put(let put):
                    now = end
                    operation.write(2) {
                        put.encode(to: &$0, header: ResponseHeader(revision: end))
                    }
                case .deleteRange(let delete):
                    if delete.deleted > 0 { now = end }
                    let header = ResponseHeader(revision: now)
                    operation.write(3) { delete.encode(to: &$0, header: header) }
                case .transaction(let inner):
                    operation.write(4) { writer in
                        writer.write(1, ResponseHeader(revision: 0))
                        inner.encodeBehindHeader(to: &writer, end, &now)
                    }
                }
            }
        }
    }

    private var hasChanged: Bool {
        responses.contains { response in
            switch response {
            case .range: false
            case .put: true
            case .deleteRange(let delete): delete.deleted > 0
            case .transaction(let inner): inner.hasChanged
            }
        }
    }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        try self.init(from: &reader, depth: 0)
    }

    private init(from reader: inout ProtobufReader, depth: Int) throws(DecodingFailure) {
        guard depth < Limits.transactionDepthMax else {
            throw reader.failure("transactions nested too deep", .tooMany)
        }
        self.init(revision: 0, succeeded: false, responses: [])
        while let field = try reader.next() {
            switch field {
            case 1: revision = try ResponseHeader(within: &reader).revision
            case 2: succeeded = try reader.bool()
            case 3: responses.append(try Self.response(&reader, depth))
            default: try reader.skip()
            }
        }
    }

    private static func response(
        _ reader: inout ProtobufReader, _ depth: Int
    ) throws(DecodingFailure) -> OperationResponse {
        var reader = try reader.message("ResponseOp")
        var response: OperationResponse?
        while let field = try reader.next() {
            switch field {
            case 1: response = .range(try RangeResponse(within: &reader))
            case 2: response = .put(try PutResponse(within: &reader))
            case 3: response = .deleteRange(try DeleteRangeResponse(within: &reader))
            case 4:
                var inner = try reader.message("TxnResponse")
                response = .transaction(try Self(from: &inner, depth: depth + 1))
            default: try reader.skip()
            }
        }
        guard let response else { throw reader.failure("empty response") }
        return response
    }
}
