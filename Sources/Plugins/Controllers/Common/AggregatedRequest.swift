public import Documents
import Views

/// A request of a controller to an API that an APIService hands to another server.
public struct AggregatedRequest: Sendable, Equatable {
    public var method: String = "GET"
    /// The path and the query.
    public var target: String
    /// A PATCH is a JSON merge patch.
    public var body: JSON?
    /// The response may leave out everything of a list's items but their metadata.
    public var needsOnlyMetadata: Bool = false
}

/// Returns the response's status and body. Throws if there is no response in time.
public typealias AggregatedClient =
    @Sendable (AggregatedRequest) async throws -> (status: Int, body: JSON)

/// A response that is no success.
struct AggregatedFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }

    init(_ response: (status: Int, body: JSON)) {
        let message: String? = MetaV1.Status(response.body).message.ifPresent
        description = message.map { String($0.prefix(500)) } ?? "status \(response.status)"
    }
}
