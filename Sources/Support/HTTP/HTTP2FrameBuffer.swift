import CNGHTTP2
import Glibc

/// An allocator for one nghttp2 session that knows where the session's 16 KiB buffer for outgoing
/// frames is, and puts it on pages of its own. It must outlive the session.
@safe final class HTTP2FrameBuffer {
    private var bytes: UnsafeRawBufferPointer?
    /// The buffer is the only allocation of its size while the session is made.
    private var isMakingSession: Bool = false

    /// Calls `make` with the allocator, which nghttp2 copies.
    func withAllocator(_ make: (UnsafeMutablePointer<nghttp2_mem>) -> Void) {
        var allocator = unsafe nghttp2_mem(
            mem_user_data: Unmanaged.passUnretained(self).toOpaque(),
            malloc: { count, user in unsafe owner(user)?.allocate(count) },
            free: { start, user in
                unsafe owner(user)?.forget(start)
                unsafe free(start)
            },
            calloc: { count, size, _ in unsafe calloc(count, size) },
            realloc: { start, count, user in
                unsafe owner(user)?.forget(start)
                return unsafe realloc(start, count)
            })
        isMakingSession = true
        unsafe make(&allocator)
        isMakingSession = false
    }

    /// Only when nghttp2 has said that it has nothing to send.
    func discard() {
        if let bytes = unsafe bytes { unsafe IdleBuffers.discard(bytes) }
    }

    private func allocate(_ count: Int) -> UnsafeMutableRawPointer? {
        let frame: Int = HTTP2Session.frameBytes
        guard isMakingSession, frame...frame + 256 ~= count else { return unsafe malloc(count) }
        let page = Int(getpagesize())
        let rounded: Int = (count + page - 1) / page * page
        guard let start = unsafe aligned_alloc(page, rounded) else { return nil }
        unsafe bytes = UnsafeRawBufferPointer(start: start, count: rounded)
        return unsafe start
    }

    private func forget(_ start: UnsafeMutableRawPointer?) {
        if unsafe bytes?.baseAddress == UnsafeRawPointer(start) { unsafe bytes = nil }
    }
}

private func owner(_ user: UnsafeMutableRawPointer?) -> HTTP2FrameBuffer? {
    unsafe user.map { unsafe Unmanaged<HTTP2FrameBuffer>.fromOpaque($0).takeUnretainedValue() }
}
