import Documents
import Kinds
import Objects
import Reconciling

/// The devices that one node can reach, and what is left of them.
struct DeviceStock: Sendable {
    private(set) var devices: [OfferedDevice] = []
    /// A pool is left out, because its driver has not published all of it or repeats a name.
    private(set) var isIncomplete: Bool = false
    /// The number of devices and allocations that were read.
    private(set) var size: Int = 0
    private var exclusive: Set<String> = []
    private var inUse: Set<String> = []
    /// What is left of the pools' counters and of the capacities of shared devices.
    private var left: [String: Quantity] = [:]

    /// `promised` holds allocation results that the view does not show yet.
    init(on node: NodeState, _ view: ClusterView, promised: [JSON]) {
        let near: [Object] = [node.name, ""].flatMap {
            view.all(.resourceSlice, index: DeviceIndexes.slicesByNode, key: $0)
        }
        let pools: [String] = near.filter { OfferedDevice.serves($0.spec, node) }
            .map(DeviceIndexes.pool)
        for pool in Set(pools).sorted() {
            let slices: [Object] = DeviceIndexes.current(
                view.all(.resourceSlice, index: DeviceIndexes.slicesByPool, key: pool))
            let claims: [Object] = view.all(
                .resourceClaim, index: DeviceIndexes.claimsByPool, key: pool)
            add(pool, slices, used: claims.flatMap(DeviceClaims.results) + promised, node)
        }
        // Devices that are ready at once come first.
        devices =
            devices.filter { $0.json["bindingConditions"] == nil }
            + devices.filter { $0.json["bindingConditions"] != nil }
    }

    private mutating func add(_ pool: String, _ slices: [Object], used: [JSON], _ node: NodeState) {
        let all: [OfferedDevice] = slices.flatMap { slice in
            (slice.spec["devices"]?.elements ?? []).map { OfferedDevice($0, in: slice) }
        }
        size += all.count + used.count
        let byID = Dictionary(all.map { ($0.id, $0) }) { first, _ in first }
        let count: Int64? = slices.first?.spec.path("pool", "resourceSliceCount")?.intValue
        guard count == Int64(slices.count), byID.count == all.count else {
            isIncomplete = true
            return
        }
        for set in slices.flatMap({ $0.spec["sharedCounters"]?.elements ?? [] }) {
            for (key, amount) in Self.counters(set, set: set["name"], pool: pool) {
                left[key] = amount
            }
        }
        for device in all where device.isShared {
            for capacity in device.json["capacity"]?.objectValue ?? JSONObject() {
                left["\(device.id) \(capacity.key)"] = Quantity(capacity.value["value"])
            }
        }
        for result in used where result["adminAccess"] != true {
            guard let device: OfferedDevice = byID[DeviceClaims.device(of: result)] else {
                continue
            }
            let isShare: Bool = device.isShared && result["shareID"] != nil
            take(device, share: isShare ? result["consumedCapacity"]?.objectValue ?? .init() : nil)
        }
        devices += all.filter { OfferedDevice.serves($0.placement, node) }
    }

    private static func counters(_ holder: JSON, set: JSON?, pool: String) -> [(String, Quantity)] {
        (holder["counters"]?.objectValue ?? JSONObject()).map { counter in
            let amount: Quantity = Quantity(counter.value["value"]) ?? .zero
            return ("\(pool) \(set?.stringValue ?? "") \(counter.key)", max(amount, .zero))
        }
    }

    /// What taking the device uses up. A shared device charges the counters only once.
    private func charges(_ device: OfferedDevice, share: JSONObject?) -> [(String, Quantity)] {
        var charges: [(String, Quantity)] = (share ?? JSONObject()).map {
            ("\(device.id) \($0.key)", Quantity($0.value) ?? .zero)
        }
        guard !inUse.contains(device.id) else { return charges }
        for use in device.json["consumesCounters"]?.elements ?? [] {
            charges += Self.counters(
                use, set: use["counterSet"], pool: "\(device.driver)/\(device.pool)")
        }
        return charges
    }

    /// Without a share, the question is about the whole device.
    func canTake(_ device: OfferedDevice, share: JSONObject?) -> Bool {
        !exclusive.contains(device.id)
            && charges(device, share: share).allSatisfy { key, amount in
                left[key].map { $0 >= amount } ?? false
            }
    }

    mutating func take(_ device: OfferedDevice, share: JSONObject?) {
        for (key, amount) in charges(device, share: share) { left[key]? -= amount }
        inUse.insert(device.id)
        if share == nil { exclusive.insert(device.id) }
    }
}
