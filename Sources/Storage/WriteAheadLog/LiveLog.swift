import Glibc

/// A log that somebody reads while its replica may be writing to it. It can look damaged for a
/// moment, as a segment is begun or recycled; what is damaged looks the same each time.
public enum LiveLog {
    /// So often in a row it looks damaged if it is.
    public static let looksMax = 3
    private static let pauseMicroseconds: UInt32 = 300_000

    /// Between two looks.
    public static func pause() { usleep(pauseMicroseconds) }
}
