public import Housekeeping

extension AutoCompaction {
    /// nil when it is off.
    public init?(_ flags: EtcdFlags) throws(EtcdFlags.Failure) {
        let name: String = "auto-compaction-retention"
        let text = flags.text(name, default: "0")
        switch flags.text("auto-compaction-mode", default: "periodic") {
        case "periodic", "":
            if text.isEmpty { return nil }
            // A bare number is hours.
            let hours = UInt64(text).flatMap { $0 < 1 << 20 ? $0 * 3600 : nil }
            guard let seconds = hours ?? EtcdFlags.count(of: .seconds(1), in: text) else {
                throw flags.failure(of: name, "\(text) is not a time as 30m or 1h")
            }
            if seconds == 0 { return nil }
            self.init(.periodic(seconds: seconds))
        case "revision":
            if EtcdFlags.count(of: .seconds(1), in: text) == 0 { return nil }
            guard let count = Int64(text), count >= 0 else {
                throw flags.failure(of: name, "\(text) is not a number of revisions")
            }
            if count == 0 { return nil }
            self.init(.revisions(count))
        case let other:
            throw flags.failure(
                of: "auto-compaction-mode",
                "\(other) is neither periodic"
                    + " nor revision")
        }
    }
}
