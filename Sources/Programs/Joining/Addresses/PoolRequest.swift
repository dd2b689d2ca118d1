import AddressRecords
import Basics
import Documents
import Host
import Kinds
package import Logging
import Objects
package import Pipeline
package import Settings

/// `DATA-DIR/address-pool`: the value of `--address-pool`, until the server has stored it in the
/// cluster. Later changes of the ConfigMap thus last until the flag is given again.
package struct PoolRequest: Sendable {
    private static let options: WriteOptions = .server("martlet-join", fieldManager: "martlet-join")

    private let path: String

    package init(_ directory: DataDirectory) { path = directory.path + "/address-pool" }

    func write(_ pool: AddressPool) throws(CommandError) {
        try Files.save(path, text: "\(pool)\n", mode: 0o600)
    }

    /// Tries until the pool is stored or the task is cancelled. Without a request it does nothing.
    package func store(through pipeline: WritePipeline, log: Logger) async {
        var lastFailure: String = ""
        repeat {
            do {
                guard let text = try Files.readTextIfPresent(path) else { return }
                try await put(try AddressPool(parsing: text), pipeline)
                Files.remove(path)
                return
            } catch {
                if "\(error)" != lastFailure { log.warning("cannot store \(path): \(error)") }
                lastFailure = "\(error)"
            }
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }

    private func put(_ pool: AddressPool, _ pipeline: WritePipeline) async throws {
        do {
            _ = try await pipeline.create(
                .configMap, pool.configMap, namespace: AddressPool.namespace, Self.options)
        } catch {
            guard error.code == 409 else { throw error }
            _ = try await pipeline.update(
                .configMap, namespace: AddressPool.namespace, name: AddressPool.name,
                subresource: .none, Self.options
            ) { (object: Object) throws(APIError) -> JSON in
                var json: JSON = object.json
                json["data"] = pool.configMap["data"]
                return json
            }
        }
    }
}
