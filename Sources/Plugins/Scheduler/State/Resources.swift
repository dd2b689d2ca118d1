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
            default: add(Amount(name: name, value: Int128(quantity.value)))
            }
        }
    }

    private mutating func add(_ amount: Amount) {
        guard amount.value != 0 else { return }
        if let index = extended.firstIndex(where: { $0.name >= amount.name }) {
            if extended[index].name == amount.name {
                extended[index].value += amount.value
                if extended[index].value == 0 { extended.remove(at: index) }
            } else {
                extended.insert(amount, at: index)
            }
        } else {
            extended.append(amount)
        }
    }

    func amount(_ name: String) -> Int128 {
        extended.first { $0.name == name }?.value ?? 0
    }

    static func += (left: inout Resources, right: Resources) {
        left.milliCPU += right.milliCPU
        left.memoryBytes += right.memoryBytes
        left.ephemeralBytes += right.ephemeralBytes
        for amount in right.extended { left.add(amount) }
    }

    static func -= (left: inout Resources, right: Resources) {
        left.milliCPU -= right.milliCPU
        left.memoryBytes -= right.memoryBytes
        left.ephemeralBytes -= right.ephemeralBytes
        for amount in right.extended {
            left.add(Amount(name: amount.name, value: -amount.value))
        }
    }
}
