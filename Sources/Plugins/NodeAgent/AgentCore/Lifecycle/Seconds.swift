extension Int64 {
    /// A user's number of seconds, limited to what every timer can hold: 0 to 68 years.
    public var boundedSeconds: Int64 { Int64(Swift.max(0, Int32(clamping: self))) }

    public var secondsAsMilliseconds: UInt64 { UInt64(boundedSeconds) * 1_000 }
}
