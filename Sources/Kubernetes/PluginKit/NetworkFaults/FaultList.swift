import Basics
import Documents
public import Views

/// One host's faults of one area, as many as fit the message of a Node condition.
public struct FaultList: Sendable, Hashable {
    static let bytesMax: Int = 8_192

    public let area: NetworkFault.Area
    public private(set) var faults: [NetworkFault] = []
    /// How many did not fit. While there are any, an object that is not listed may be failing too.
    public private(set) var omitted: Int = 0

    /// Takes those of the area. Namespaces take turns, so that one cannot crowd out the others.
    public init(_ area: NetworkFault.Area, of all: [NetworkFault]) {
        self.area = area
        var seen: Set<[String]> = []
        var turns: [String?: Int] = [:]
        var ranked: [(turn: Int, line: String, fault: NetworkFault)] = []
        let lines: [(String, NetworkFault)] = all.filter { $0.area == area }.map { ($0.line, $0) }
        for (line, fault) in lines.sorted(by: { $0.0 < $1.0 })
        where seen.insert([fault.identity, fault.message]).inserted {
            let namespace: String? = fault.subjects.first?.namespace
            turns[namespace, default: 0] += 1
            ranked.append((namespace == nil ? 0 : turns[namespace, default: 0], line, fault))
        }
        var bytes: Int = 0
        for entry in ranked.sorted(by: { ($0.turn, $0.line) < ($1.turn, $1.line) }) {
            bytes += entry.line.utf8.count + 1
            if bytes <= Self.bytesMax { faults.append(entry.fault) } else { omitted += 1 }
        }
    }

    /// Reads what `text` wrote. A line that cannot be read counts as an omitted fault.
    public init(_ area: NetworkFault.Area, text: String) {
        self.area = area
        let bounded = String(decoding: text.utf8.prefix(2 * Self.bytesMax), as: UTF8.self)
        for line in bounded.pieces(between: "\n") where !line.isEmpty {
            if let fault = NetworkFault(area, line: line) {
                faults.append(fault)
            } else {
                let count: UInt32? = UInt32(line.dropFirst("and ".count).dropLast(" more".count))
                omitted += max(1, Int(count ?? 1))
            }
        }
    }

    /// What a Node reports. It is empty unless the Node is Ready and its last report included the
    /// condition.
    public init(_ area: NetworkFault.Area, on node: CoreV1.Node) {
        let condition: CoreV1.NodeCondition? = node.currentCondition(area.rawValue)
        self.init(area, text: condition?.status == "True" ? condition?.message ?? "" : "")
    }

    public var isEmpty: Bool { faults.isEmpty && omitted == 0 }

    /// One line for each fault.
    public var text: String {
        (faults.map(\.line) + (omitted > 0 ? ["and \(omitted) more"] : [])).joined(separator: "\n")
    }

    /// The condition without its times. Nil for an empty list, which a Node does not mention.
    public var condition: CoreV1.NodeCondition? {
        guard !isEmpty else { return nil }
        var condition = CoreV1.NodeCondition()
        condition.type = area.rawValue
        condition.status = "True"
        condition.reason = faults.first?.reason ?? "Unknown"
        condition.message = text
        return condition
    }
}

extension CoreV1.Node {
    /// Nil unless the Node is Ready and its agent's last report included this condition.
    public func currentCondition(_ type: String) -> CoreV1.NodeCondition? {
        let all = status.conditions
        guard let ready = all.first(where: { $0.type == "Ready" }), ready.status == "True" else {
            return nil
        }
        return all.first { $0.type == type && $0.lastHeartbeatTime == ready.lastHeartbeatTime }
    }
}
