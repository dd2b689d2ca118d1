package import Basics

/// The chains, sets and map entries of the policy table that belong to one namespace.
package struct PolicyObjects: Equatable {
    package struct AddressSet: Equatable {
        package var hasPorts: Bool
        package var members: [IPAddress: UInt16]
    }

    /// An isolated pod.
    package struct Entrance: Hashable {
        package let direction: String
        package let address: IPAddress

        init(_ direction: Direction, _ address: IPAddress) {
            self.direction = direction.rawValue
            self.address = address
        }
    }

    /// Rules by chain name.
    package var chains: [String: [String]] = [:]
    package var sets: [String: AddressSet] = [:]
    /// The chain that decides.
    package var entrances: [Entrance: String] = [:]

    mutating func merge(_ other: PolicyObjects) {
        chains.merge(other.chains) { _, new in new }
        sets.merge(other.sets) { _, new in new }
        entrances.merge(other.entrances) { _, new in new }
    }
}

extension PolicyObjects.AddressSet {
    init(_ addresses: some Sequence<IPAddress>) {
        self.init(hasPorts: false, members: Dictionary(addresses.map { ($0, 0) }) { _, _ in 0 })
    }
}
