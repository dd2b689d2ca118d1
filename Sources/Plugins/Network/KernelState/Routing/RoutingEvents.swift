import Glibc
import HostState
import PluginParameters

/// Sorts the events of rtnetlink(7) by what they may have broken.
enum RoutingEvents {
    /// Links, neighbours, and each family's addresses, routes and forwarding settings.
    static let groups: [Int] = [1, 3, 5, 7, 9, 11, 24, 25]

    static func drain(_ socket: NetlinkSocket) -> Set<KernelReconciler.Topic> {
        var topics: Set<KernelReconciler.Topic> = []
        let isComplete: Bool = socket.drain { type, body in
            if let topic = topic(type, body) { topics.insert(topic) }
        }
        return isComplete ? topics : [.routing, .ports]
    }

    /// Nil for what a healthy host does all the time.
    private static func topic(_ type: UInt16, _ body: ArraySlice<UInt8>) -> KernelReconciler.Topic?
    {
        switch type {
        case 16, 17:  // RTM_NEWLINK, RTM_DELLINK
            let kind: String? = Attributes(body.dropFirst(16)).nested(18).text(1)
            return body.first == UInt8(AF_BRIDGE) || kind == "veth" ? .ports : .routing
        case 21:  // RTM_DELADDR, unless its scope is a link
            return body.number(at: 3, bytes: 1) == 253 ? nil : .routing
        case 24, 25:  // RTM_NEWROUTE, RTM_DELROUTE
            return RoutingState.isRelevant(route: body) ? .routing : nil
        case 28, 29:  // RTM_NEWNEIGH, RTM_DELNEIGH
            var name = [CChar](repeating: 0, count: Int(IF_NAMESIZE))
            _ = unsafe if_indextoname(UInt32(body.number(at: 4, bytes: 4)), &name)
            let tunnels: String = NetworkConstants.interfacePrefix + "v"
            return name.starts(with: tunnels.utf8CString.dropLast()) ? .routing : nil
        case 80:  // RTM_NEWNETCONF, if it turns forwarding off
            return Attributes(body.dropFirst(4)).number(2) == 0 ? .routing : nil
        default: return nil
        }
    }
}
