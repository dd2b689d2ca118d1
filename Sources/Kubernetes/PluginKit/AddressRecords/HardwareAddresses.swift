package import Objects

/// The hardware addresses by which hosts tell each other's answers from those of other machines.
package enum HardwareAddresses {
    /// Of a joined host's Node.
    package static let annotation: String = "martlet.io/hardware-addresses"

    private static let countMax: Int = 256

    /// The annotation's value.
    package static func text(_ addresses: [String]) -> String {
        Set(addresses).sorted().prefix(countMax).joined(separator: ",")
    }

    /// Nil if the Node reports none.
    package static func of(_ node: Object) -> [String]? {
        node.annotation(annotation)?.split(separator: ",").prefix(countMax).map(String.init)
    }
}
