import Basics
import Documents
import DriverClient

/// What DRA drivers have said of their devices' health. A report expires. Pure.
struct DeviceHealth: Sendable {
    private struct Report: Sendable {
        let state: Int64
        let message: String
        let expiry: MonotonicTime
    }

    private static let devicesMax: Int = 100_000
    private static let messageBytesMax: Int = 1024

    /// By driver and `POOL/DEVICE`.
    private var reports: [String: [String: Report]] = [:]
    /// Grows when a pod's status may have to change.
    private(set) var version: Int = 0

    var nextExpiry: MonotonicTime? { reports.values.flatMap(\.values).map(\.expiry).min() }

    /// A device that the list leaves out keeps its last report.
    mutating func take(_ list: DriverHealthList, from driver: String, now: MonotonicTime) {
        for device in list.devices {
            let key: String = "\(device.id.pool)/\(device.id.name)"
            let old: Report? = reports[driver]?[key]
            guard old != nil || reports[driver]?.count ?? 0 < Self.devicesMax else { continue }
            let seconds: Int64 =
                device.timeoutSeconds > 0 ? min(device.timeoutSeconds, 1 << 30) : 30
            let new = Report(
                state: device.health, message: Self.shortened(device.text),
                expiry: now.advanced(milliseconds: UInt64(seconds) * 1_000))
            reports[driver, default: [:]][key] = new
            if old?.state != new.state || old?.message != new.message { version += 1 }
        }
    }

    mutating func forget(_ driver: String) {
        if reports.removeValue(forKey: driver) != nil { version += 1 }
    }

    mutating func expire(now: MonotonicTime) {
        guard let next: MonotonicTime = nextExpiry, next <= now else { return }
        reports = reports.mapValues { $0.filter { $0.value.expiry > now } }
        version += 1
    }

    /// The device's entry in a container's `allocatedResourcesStatus`.
    func status(of device: DriverPreparedClaims.Device, driver: String) -> JSON {
        let key: String = "\(device.pool)/\(device.name)"
        let report: Report? = reports[driver]?[key]
        let words: [Int64: JSON] = [1: "Healthy", 2: "Unhealthy"]
        var json: JSON = ["resourceID": .string(device.cdiDevices.first ?? "\(driver)/\(key)")]
        json["health"] = words[report?.state ?? 0] ?? "Unknown"
        if let message = report?.message, !message.isEmpty { json["message"] = .string(message) }
        return json
    }

    private static func shortened(_ text: String) -> String {
        guard text.utf8.count > messageBytesMax else { return text }
        var kept: Substring = text.prefix(messageBytesMax - 3)
        while kept.utf8.count > messageBytesMax - 3 { kept.removeLast() }
        return kept + "..."
    }
}
