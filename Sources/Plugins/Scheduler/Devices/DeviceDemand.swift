import Documents

/// A number of devices that a request must get, and the free ones that suit it.
///
/// Counting demands finds most claims that cannot be met, which a search learns only by trying
/// every combination. It never refuses one that can be met.
struct DeviceDemand {
    let option: DeviceRequest.Option
    let count: Int
    let free: [OfferedDevice]

    /// False if there are too few devices for one demand, for those that want the same devices, or
    /// for all together.
    static func mayBeMet(_ demands: [DeviceDemand]) -> Bool {
        var wanted: [Set<String>: Int] = [:]
        for demand in demands {
            if demand.free.count < demand.count { return false }
            if demand.option.isAdmin || demand.free.contains(where: \.isShared) { continue }
            wanted[Set(demand.free.map(\.id)), default: 0] += demand.count
        }
        return wanted.allSatisfy { $0.key.count >= $0.value }
            && Set(wanted.keys.joined()).count >= wanted.values.reduce(0, +)
    }

    /// The same under a constraint that covers all the demands.
    static func mayBeMet(_ demands: [DeviceDemand], under rule: JSON) -> Bool {
        let matched: String? = rule["matchAttribute"]?.stringValue
        let name: String = matched ?? rule["distinctAttribute"]?.stringValue ?? ""
        let groups: [[JSON?: [OfferedDevice]]] = demands.map { demand in
            Dictionary(grouping: demand.free) { $0.attribute(name) }
        }
        guard matched != nil else {
            return Set(groups.flatMap(\.keys)).count >= demands.reduce(0) { $0 + $1.count }
        }
        return groups.first?.keys.contains { value in
            mayBeMet(
                zip(demands, groups).map {
                    DeviceDemand(option: $0.option, count: $0.count, free: $1[value] ?? [])
                })
        } ?? true
    }
}
