package import Basics
package import Documents
package import Store

/// A pod in a `LastKnownFolder`, with the names of the other files that it needs.
package struct SavedPod: Sendable {
    private static let podKey: Bytes = Bytes("pod".utf8)
    private static let needPrefix: Bytes = Bytes("needs/".utf8)

    package let json: JSON
    package let revision: Int64
    package let needs: Set<String>

    package init(json: JSON, revision: Int64, needs: Set<String>) {
        self.json = json
        self.revision = revision
        self.needs = needs
    }

    /// Nil unless the keys hold a pod.
    package init?(_ keys: [KeyValue]) {
        guard let pod = keys.first(where: { $0.key == Self.podKey }),
            let json = try? JSON.parse(pod.value)
        else { return nil }
        let needs: [String] = keys.filter { $0.key.starts(with: Self.needPrefix) }.map {
            String(decoding: $0.key.dropFirst(Self.needPrefix.count), as: UTF8.self)
        }
        self.init(json: json, revision: pod.modRevision, needs: Set(needs))
    }

    package var keys: [KeyValue] {
        needs.sorted().map { KeyValue(Self.needPrefix + $0.utf8, [], revision: 0) }
            + [KeyValue(Self.podKey, json.bytes(), revision: revision)]
    }
}

extension KeyValue {
    /// For a `LastKnownFolder`, of what is no key of the store.
    package init(_ key: Bytes, _ value: Bytes, revision: Int64) {
        self.init(key: key, value: value, createRevision: 0, modRevision: revision, version: 0)
    }
}
