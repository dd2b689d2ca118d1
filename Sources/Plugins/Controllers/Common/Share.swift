import Basics
import Documents

/// A field such as `maxUnavailable` that holds a count or a percentage.
enum Share {
    /// A value that does not parse counts as 0.
    static func scaled(_ value: JSON, of total: Int64, roundingUp: Bool) -> Int64 {
        if let count = value.intValue { return max(0, count) }
        guard let text = value.stringValue, text.hasSuffix("%"),
            let percent = Int64(text.dropLast()), percent >= 0
        else { return 0 }
        let product: Int64 = total.saturatingMultiply(percent)
        return roundingUp ? product.saturatingAdd(99) / 100 : product / 100
    }
}
