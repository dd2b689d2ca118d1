import Documents
import Objects
import PodRules

/// Amounts of compute resources: a pod's requests, or what a node has.
/// Each quantity fits 64 bits, so sums in 128 bits are exact and can be subtracted again.
struct Resources: Sendable, Hashable {
    var milliCPU: Int128 = 0
    var memoryBytes: Int128 = 0
    var ephemeralBytes: Int128 = 0
    /// Extended resources by name, in order of the names, without zeros.
    var extended: [Amount] = []

    struct Amount: Sendable, Hashable {
        var name: String
        var value: Int128
    }

    init() {}

    /// From a map of quantities; what does not parse counts as 0.
    init(_ list: JSON?) { self.init(amounts: quantities(list?.objectValue ?? JSONObject())) }

    init(amounts: ResourceList) {
        for (name, quantity) in amounts {
            switch name {
            case "cpu": milliCPU = Int128(quantity.milliValue)
            case "memory": memoryBytes = Int128(quantity.value)
            case "ephemeral-storage": ephemeralBytes = Int128(quantity.value)
            case "pods": break
            case _ where quantity.value == 0: break
            default: extended.append(Amount(name: name, value: Int128(quantity.value)))
            }
        }
        extended.sort { $0.name < $1.name }
    }

    func amount(_ name: String) -> Int128 {
        var (low, high): (Int, Int) = (0, extended.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if extended[middle].name < name { low = middle + 1 } else { high = middle }
        }
        return low < extended.count && extended[low].name == name ? extended[low].value : 0
    }

    /// In one pass over both lists, because a pod may name thousands of resources.
    private mutating func add(_ amounts: [Amount], sign: Int128) {
        if amounts.isEmpty { return }
        var merged: [Amount] = []
        var rest: ArraySlice<Amount> = extended[...]
        for amount in amounts {
            while let own: Amount = rest.first, own.name < amount.name {
                merged.append(rest.removeFirst())
            }
            let before: Int128 = rest.first?.name == amount.name ? rest.removeFirst().value : 0
            let sum: Int128 = before + sign * amount.value
            if sum != 0 { merged.append(Amount(name: amount.name, value: sum)) }
        }
        extended = merged + rest
    }

    static func += (left: inout Resources, right: Resources) {
        left.milliCPU += right.milliCPU
        left.memoryBytes += right.memoryBytes
        left.ephemeralBytes += right.ephemeralBytes
        left.add(right.extended, sign: 1)
    }

    static func -= (left: inout Resources, right: Resources) {
        left.milliCPU -= right.milliCPU
        left.memoryBytes -= right.memoryBytes
        left.ephemeralBytes -= right.ephemeralBytes
        left.add(right.extended, sign: -1)
    }
}
