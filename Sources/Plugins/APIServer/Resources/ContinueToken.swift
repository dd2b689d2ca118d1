import Basics
import Documents
import Objects

/// Where a paged list goes on: the revision it is pinned to and the next key, relative to the
/// range. Base64url of upstream's JSON.
struct ContinueToken: Sendable, Hashable {
    /// Tokens expire even when their history is still there, as they do upstream.
    private static let lifetimeSeconds: Int64 = 300

    /// -1 continues at the newest revision.
    var revision: Int64
    /// Unix seconds. A token without it lasts until compaction.
    var issued: Int64?
    /// First key of the next page, without the range's prefix.
    var start: Bytes

    var text: String {
        var json: JSON = [
            "v": "meta.k8s.io/v1", "rv": .integer(revision),
            "start": .string(String(decoding: start, as: UTF8.self)),
        ]
        json["issued"] = issued.map(JSON.integer)
        return Base64URL.encode(json.bytes())
    }

    func isExpired(now: WallTime) -> Bool {
        issued.map { now.seconds.saturatingSubtract($0) > Self.lifetimeSeconds } ?? false
    }

    /// The 410 for this token, with one that continues from the same key.
    var expiry: APIError {
        var error: APIError = .expired(
            "The continue token has expired. Start a new list for a consistent result, or use the "
                + "token in this response to get the remaining objects as they are now.")
        error.continueToken = ContinueToken(revision: -1, start: start, issued: nil).text
        return error
    }

    init(revision: Int64, start: Bytes, issued: Int64?) {
        self.issued = issued
        self.revision = revision
        self.start = start
    }

    init(parsing text: String) throws(APIError) {
        guard let bytes = Base64URL.decode(text), let json = try? JSON.parse(bytes),
            json["v"]?.stringValue == "meta.k8s.io/v1", let revision = json["rv"]?.intValue,
            revision > 0 || revision == -1, let start = json["start"]?.stringValue, !start.isEmpty,
            !start.split(separator: "/").contains(where: { $0 == "." || $0 == ".." })
        else { throw .badRequest("continue key is not valid: encoding is invalid") }
        self.revision = revision
        self.start = Bytes(start.utf8)
        issued = json["issued"]?.intValue
    }
}
