import Host
import HostFiles

/// Runs `body` once for each distinct operand of an `image` command, even if another fails.
///
/// A single operand's error is thrown as it is. Of several, each error is reported at once, and
/// the error that is thrown at the end names the operands that failed.
package func forEachImage(
    _ operands: [String], toBe done: String, _ body: (String) async throws -> Void
) async throws {
    var seen: Set<String> = []
    let distinct: [String] = operands.filter { seen.insert($0).inserted }
    var failed: [String] = []
    for operand in distinct {
        do { try await body(operand) } catch {
            guard distinct.count > 1 else { throw error }
            reportError(HostError(wrapping: error))
            failed.append(operand)
        }
    }
    guard !failed.isEmpty else { return }
    throw HostError(
        "\(failed.count) of \(distinct.count) could not be \(done): "
            + failed.joined(separator: ", "))
}
