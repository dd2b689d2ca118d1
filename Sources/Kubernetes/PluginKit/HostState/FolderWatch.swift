import Dispatch
import Glibc

/// Reports that a file was replaced in one of some folders, until it is released.
public final class FolderWatch {
    private let source: any DispatchSourceRead

    /// Nil if the kernel gives no watch, for example at its limit. The caller must then poll.
    /// `reportsCreation` adds new entries, and the removal of the folder itself.
    public init?(
        _ folders: [String], reportsCreation: Bool = false, onChange: @escaping @Sendable () -> Void
    ) {
        let mask = UInt32(IN_MOVED_TO | (reportsCreation ? IN_CREATE | IN_DELETE_SELF : 0))
        let descriptor: Int32 = inotify_init1(O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        for folder in folders {
            guard unsafe inotify_add_watch(descriptor, folder, mask) >= 0 else {
                close(descriptor)
                return nil
            }
        }
        source = DispatchSource.makeReadSource(fileDescriptor: descriptor, queue: .global())
        source.setEventHandler {
            var buffer = [UInt8](repeating: 0, count: 4_096)
            while unsafe read(descriptor, &buffer, buffer.count) > 0 {}
            onChange()
        }
        source.setCancelHandler { close(descriptor) }
        source.resume()
    }

    deinit { source.cancel() }
}
