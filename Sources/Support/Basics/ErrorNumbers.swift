import Glibc

extension CInt {
    /// Whether a call that failed with this `errno` had no room: on the device, or in what a user
    /// or a process may have of it.
    public var meansNoRoom: Bool { self == ENOSPC || self == EDQUOT || self == EFBIG }
}
