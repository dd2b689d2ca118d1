import Basics
import HostState

/// Reads the messages of rtnetlink(7).
extension RoutingState {
    private typealias Message = ArraySlice<UInt8>

    /// The state of this network namespace. Blocking.
    ///
    /// Links are read last, so one that is being deleted never seems to have lost its address.
    static func read(neighbours readsNeighbours: Bool) throws -> RoutingState {
        let socket = try NetlinkSocket(.route)
        func dump(_ type: UInt16, _ request: Bytes, where keeps: (Message) -> Bool = { _ in true })
            throws -> [Message]
        {
            var all: [Message] = []
            try socket.ask(type, request) { _, body in
                if keeps(body) { all.append(Bytes(body)[...]) }
            }
            return all
        }
        func zeros(_ count: Int) -> Bytes { Bytes(repeating: 0, count: count) }
        // RTM_GETADDR, RTM_GETROUTE, and RTM_GETNEIGH for all IP families and for AF_BRIDGE.
        let addresses: [Message] = try dump(22, zeros(8))
        let routes: [Message] = try dump(26, zeros(12), where: isRelevant(route:))
        let neighbours: [Message] =
            readsNeighbours ? try dump(30, zeros(12)) + dump(30, [7] + zeros(11)) : []
        // RTM_GETLINK with RTEXT_FILTER_SKIP_STATS.
        let links: [Message] = try dump(
            18, zeros(16) + Attributes.encode(29, Netlink.bytes(UInt32(8))))
        var names: [Int: String] = [:]
        for link in links { names[index(link)] = Attributes(link.dropFirst(16)).text(3) }
        var state = RoutingState()
        state.links = links.compactMap { link($0, names) }
        state.addresses = addresses.compactMap { address($0, names) }
        state.routes = routes.compactMap { route($0, names) }
        state.neighbours = neighbours.compactMap { neighbour($0, names) }
        return state
    }

    /// Whether it is in the main or the local table, and not one that every IPv6 link has.
    static func isRelevant(route: ArraySlice<UInt8>) -> Bool {
        let (table, type) = (route.number(at: 4, bytes: 1), route.number(at: 7, bytes: 1))
        let isCached: Bool = route.number(at: 8, bytes: 4) & 0x200 != 0
        guard !isCached, table == 254 || table == 255 && type == 2 else { return false }
        return route.first == 2
            || route.first == 10 && Attributes(route.dropFirst(12))[1]?.first ?? 0 < 0xfe
    }

    private static func index(_ message: Message) -> Int { message.number(at: 4, bytes: 4) }

    private static func link(_ message: Message, _ names: [Int: String]) -> Link? {
        guard let name = names[index(message)] else { return nil }
        let attributes = Attributes(message.dropFirst(16))
        let information: Attributes = attributes.nested(18)
        let data: Attributes = information.nested(2)
        var link = Link(name, .other)
        if information.text(1) == "bridge" {
            link.kind = .bridge
            link.filtersIPv4 = data.number(36).map { $0 != 0 }
            link.filtersIPv6 = data.number(37).map { $0 != 0 }
        } else if information.text(1) == "vxlan" {
            link.kind = .vxlan(
                id: data.number(1) ?? 0, local: data.address(4), port: data.bigEndian(15) ?? 0,
                learns: data.number(7) != 0)
        }
        link.isUp = message.number(at: 8, bytes: 4) & 1 != 0
        link.mac = attributes[1].map { Bytes($0) }
        link.mtu = attributes.number(4)
        link.master = attributes.number(10).flatMap { names[$0] }
        link.hasHairpin = information.nested(5).number(4).map { $0 != 0 }
        return link
    }

    private static func address(_ message: Message, _ names: [Int: String]) -> Address? {
        let attributes = Attributes(message.dropFirst(8))
        guard let address = attributes.address(2) ?? attributes.address(1),
            let device = names[index(message)]
        else { return nil }
        return Address(address, prefixLength: message.number(at: 1, bytes: 1), on: device)
    }

    private static func route(_ message: Message, _ names: [Int: String]) -> Route? {
        let attributes = Attributes(message.dropFirst(12))
        guard let base = attributes.address(1),
            let destination = IPNetwork(base, prefixLength: message.number(at: 1, bytes: 1))
        else { return nil }
        var route = Route(
            destination, device: attributes.number(4).flatMap { names[$0] },
            source: attributes.address(7))
        if message.number(at: 7, bytes: 1) != 1 {
            route.kind = message.number(at: 4, bytes: 1) == 255 ? .local : .other
        }
        route.gateway = attributes.address(5)
        route.metric = attributes.number(6) ?? 0
        route.origin = message.number(at: 5, bytes: 1)
        return route
    }

    private static func neighbour(_ message: Message, _ names: [Int: String]) -> Neighbour? {
        let attributes = Attributes(message.dropFirst(12))
        let isPermanent: Bool = message.number(at: 8, bytes: 2) & 0x80 != 0
        guard isPermanent, let address = attributes.address(1), let mac = attributes[2],
            let device = names[index(message)]
        else { return nil }
        return Neighbour(address, mac: Bytes(mac), on: device, isForwarding: message.first == 7)
    }
}
