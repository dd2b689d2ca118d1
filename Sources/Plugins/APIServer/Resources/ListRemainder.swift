import Basics
import Objects

/// The unsent part of a long JSON list. It reads the store page by page, at the list's revision.
struct ListRemainder: Sendable {
    static let pageItems: Int64 = 500

    let service: ResourceService
    let selection: Selection
    let options: ResourceVersionOptions
    let representation: Representation
    var position: ContinueToken?

    /// The next bytes of the response, or nil at its end.
    mutating func next() async throws(APIError) -> Bytes? {
        guard let token: ContinueToken = position else { return nil }
        let page: ResourceService.Page = try await service.collect(
            selection, options, limit: Self.pageItems, token: token)
        position = page.next
        var out: Bytes = []
        out.reserveCapacity(page.items.reduce(8) { $0 + $1.stored.value.count + 48 })
        for item in page.items {
            out.append(0x2c)
            try representation.appendJSON(item, to: &out)
        }
        if page.next == nil { out += Representation.listEnd }
        return out
    }
}
