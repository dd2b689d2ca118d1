import AddressRecords
import Basics
import HostState
import Objects

/// The addresses of the pods that a policy names as peers. It is filled once and follows changes.
struct PodGroup {
    struct Criterion {
        enum Scope {
            case namespace(String)
            case namespaces(LabelSelector)
            case all
        }

        /// Of the nftables set. Equal criteria of one namespace's policies have the same name.
        let name: String
        let scope: Scope
        var pods: LabelSelector = .everything
        /// A port that the pods must declare, such as `web/TCP`.
        var port: String?

        func covers(_ namespace: String, _ labels: NamespaceLabels) -> Bool {
            switch scope {
            case .all: true
            case .namespace(let only): only == namespace
            case .namespaces(let selector):
                labels[namespace].map { labels in selector.matches { labels[$0] } } ?? false
            }
        }

        func selectsProxy(_ labels: NamespaceLabels) -> Bool {
            covers(IngressIdentity.namespace, labels) && pods.matches { IngressIdentity.labels[$0] }
        }
    }

    typealias NamespaceLabels = [String: [String: String]]

    private let criterion: Criterion
    /// With the number of the named port, or 0 if the criterion has none.
    private(set) var members: [IPAddress: UInt16] = [:]

    init(_ criterion: Criterion, _ book: AddressBook, _ labels: NamespaceLabels) {
        self.criterion = criterion
        var namespaces: [String] = Array(book.addresses.keys)
        if case .namespace(let only) = criterion.scope { namespaces = [only] }
        for namespace in namespaces where criterion.covers(namespace, labels) {
            for address in book.addresses[namespace] ?? [] {
                members[address] = book.owners[address].flatMap(membership)
            }
        }
    }

    /// Takes the present owner of an address. Returns whether the group has changed.
    mutating func update(_ address: IPAddress, _ owner: PodIdentity?, _ labels: NamespaceLabels)
        -> Bool
    {
        let new: UInt16? = owner.flatMap {
            criterion.covers($0.namespace, labels) ? membership($0) : nil
        }
        guard members[address] != new else { return false }
        members[address] = new
        return true
    }

    private func membership(_ pod: PodIdentity) -> UInt16? {
        guard let labels = pod.labels, criterion.pods.matches({ labels[$0] }) else { return nil }
        guard let port = criterion.port else { return 0 }
        return pod.ports[port]
    }
}
