import Documents
import Kinds
public import ObjectCache
public import Objects
import Views

/// The indexes over ResourceSlices and ResourceClaims that the controllers and the scheduler use.
public enum DeviceIndexes {
    /// Slices by their node; those that serve several nodes are under the empty key.
    public static let slicesByNode: ObjectIndex = ObjectIndex { cached in
        cached.object.map { [$0.boundNode ?? ""] } ?? []
    }
    public static let slicesByPool: ObjectIndex = ObjectIndex { cached in
        cached.object.map { [pool(of: $0)] } ?? []
    }
    /// Claims by each pool from which they have a device.
    public static let claimsByPool: ObjectIndex = ObjectIndex { cached in
        let results: [JSON] = cached.object.map(DeviceClaims.results) ?? []
        return Set(results.map(DeviceClaims.pool)).sorted()
    }

    /// `DRIVER/POOL` of a slice.
    public static func pool(of slice: Object) -> String {
        let spec = ResourceV1.ResourceSlice(slice).spec
        return "\(spec.driver)/\(spec.pool.name)"
    }

    /// The slices of one pool that have its newest generation.
    public static func current(_ slices: [Object]) -> [Object] {
        func generation(_ slice: Object) -> Int64 {
            ResourceV1.ResourceSlice(slice).spec.pool.generation
        }
        let newest: Int64? = slices.map(generation).max()
        return slices.filter { generation($0) == newest }
    }
}
