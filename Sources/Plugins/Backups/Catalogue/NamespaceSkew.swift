/// A namespace whose copies in one backup are not known to show the same instant. Each copy may
/// be good by itself, but one pod's data can be ahead of another's.
package struct NamespaceSkew: Sendable, Hashable {
    package let namespace: String
    package let reason: String

    /// One line for reports and previews.
    package var text: String {
        "the claims of namespace \(namespace) were copied at different instants (\(reason)),"
            + " so one pod's data may be ahead of another's"
    }
}

extension BackupContents.Record {
    /// Nil for a volume without a claim.
    package var namespace: String? {
        subject.hasPrefix("claim ") ? String(subject.dropFirst(6).prefix { $0 != "/" }) : nil
    }

    fileprivate func sharesInstant(with other: Self) -> Bool {
        if let id = outcome.instantID, id == other.outcome.instantID { return true }
        guard let place, let beside = other.place, place.node == beside.node else { return false }
        // An agent gives the same time to the volumes that it copies together.
        return place == beside || outcome.companions?.contains(beside.name) == true
            || outcome.instant != nil && outcome.instant == other.outcome.instant
    }
}

extension BackupContents {
    /// The namespaces whose copies differ in their instants, sorted by name.
    package var skews: [NamespaceSkew] { skews { _ in true } }

    /// As `skews`, but compares only the records that `isWanted` accepts. A copy that is missing
    /// or has changed shows no instant at all, which its own verdict reports.
    package func skews(among isWanted: (Record) -> Bool) -> [NamespaceSkew] {
        let places = Set(held)
        let copies: [Record] = records.filter {
            $0.outcome.state == .saved && $0.place.map(places.contains) == true && isWanted($0)
        }
        let usual: String =
            mode == .live ? "this backup paused no pods" : "their pods were not paused together"
        return Dictionary(grouping: copies, by: \.namespace).compactMap { namespace, own in
            guard let namespace, own.contains(where: { !own.allSatisfy($0.sharesInstant) }) else {
                return nil
            }
            let reason: String = own.compactMap(\.outcome.skewReason).first ?? usual
            return NamespaceSkew(namespace: namespace, reason: Record.oneLine(reason))
        }.sorted { $0.namespace < $1.namespace }
    }
}
