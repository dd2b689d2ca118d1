/// Formats a size in binary units, such as `1.2 MiB`.
package func byteText(_ bytes: UInt64) -> String {
    if bytes < 1024 { return "\(bytes) B" }
    var value = bytes
    var units = ["KiB", "MiB", "GiB", "TiB"][...]
    while value >= 1024 * 1024, units.count > 1 {
        value /= 1024
        units = units.dropFirst()
    }
    let tenths = value * 10 / 1024
    return "\(tenths / 10).\(tenths % 10) \(units.first ?? "")"
}
