import Basics
import Glibc
package import Host
import HostFiles
package import Supervisor

/// What a host's supervisor reports while it runs. The command line prints these.
package enum HostEvent: Codable, Sendable, Equatable {
    case notice(Notice)
    /// What keeps the host from being ready has changed.
    case obstacles([Obstacle])
    /// The dashboard answers at this URL.
    case dashboard(String)
    /// Every process is ready. The error says which step of the start has failed all the same.
    case ready(unfinished: HostError?)
    /// The supervisor ends with this error.
    case failed(HostError)

    /// Sends it to the process that has started this supervisor, if that still listens.
    package func sendToParent() {
        guard let line: Bytes = try? JoinCoding.encode(self) + [0x0a] else { return }
        _ = unsafe send(SupervisorLink.descriptor, line, line.count, Int32(MSG_NOSIGNAL))
    }
}

/// The socket on which a parent hears the events of a supervisor that it has started.
final class EventLink {
    private let own: Int32
    /// For the supervisor. Whoever starts it closes this end.
    let childEnd: Int32
    private var reader: LinkReader = LinkReader()

    init() throws(HostError) {
        var ends: [Int32] = [-1, -1]
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        guard unsafe socketpair(AF_UNIX, type, 0, &ends) == 0 else {
            throw HostError("cannot make a socket pair: \(errnoText(errno))")
        }
        (own, childEnd) = (ends[0], ends[1])
    }

    deinit { close(own) }

    /// Waits up to a second for events. Nil once the supervisor has closed its end.
    func next() -> [HostEvent]? {
        var socket = pollfd(fd: own, events: Int16(POLLIN), revents: 0)
        _ = unsafe poll(&socket, 1, 1_000)
        return reader.readLines(own)?.compactMap { try? JoinCoding.decode(Bytes($0.utf8)) }
    }
}
