package import AddressRecords
import Basics

extension AddressPool {
    /// Whether some address is in both pools.
    package func overlaps(_ other: AddressPool?) -> Bool {
        other?.ranges.contains { ranges.contains(where: $0.overlaps) } == true
    }
}
