public import Basics
import PluginParameters

/// The records of the cluster's domain, and of the reverse names of its addresses.
public struct ClusterZone: Sendable {
    static let ttl: UInt32 = 5

    private static let reverseZone: DNSName = fixedName("in-addr.arpa")
    private static let ipv6ReverseZone: DNSName = fixedName("ip6.arpa")

    let domain: String
    private let domainLabels: [String]
    private let authority: DNSRecord
    private let ranges: [IPNetwork]
    let machine: MachineNames?
    private var byService: [String: [DNSRecord]] = [:]
    private var byName: [DNSName: [DNSRecord]] = [:]
    /// The user's own records, which hide all others of their names.
    private var custom: [DNSName: [DNSRecord]] = [:]
    /// How many names with records lie below each name. Such a name exists without any of its own.
    private var descendants: [DNSName: Int] = [:]

    /// Reverse lookups in `ranges` are never forwarded.
    public init(serverAddress: IPAddress, ranges: [IPNetwork]) {
        self.init(serverAddress: serverAddress, ranges: ranges, machine: nil)
    }

    /// The zone of a local cluster also has the names of its `machine`.
    ///
    /// - Parameter domain: a valid DNS name in lower case, with room for further labels.
    package init(
        serverAddress: IPAddress, ranges: [IPNetwork], machine: MachineNames?,
        domain: String = NetworkConstants.clusterDomain
    ) {
        (self.ranges, self.machine, self.domain) = (ranges, machine, domain)
        domainLabels = Self.fixedName(domain).labels
        let server: DNSName = Self.fixedName("ns.dns." + domain)
        // Serial, refresh, retry, expiry, and the TTL of negative answers.
        let numbers: [UInt32] = [1, 7200, 1800, 86_400, Self.ttl]
        let names: Bytes = server.wire + Self.fixedName("hostmaster." + domain).wire
        authority = DNSRecord(
            Self.fixedName(domain), .soa, ttl: Self.ttl,
            data: names + numbers.flatMap(\.networkBytes))
        let version = Bytes("1.1.0".utf8)
        var fixed: [DNSRecord] = [
            authority,
            DNSRecord(authority.name, .ns, ttl: Self.ttl, data: server.wire),
            DNSRecord(server, .a, ttl: Self.ttl, data: serverAddress.bytes),
            DNSRecord(
                Self.fixedName("dns-version." + domain), .txt, ttl: 28_800,
                data: [UInt8(version.count)] + version),
        ]
        if let machine {
            let name = Self.fixedName(OwnNamespaces.hostName)
            fixed.append(DNSRecord(name, .a, ttl: Self.ttl, data: machine.machine.bytes))
        }
        _ = replace(service: "", with: fixed)
    }

    /// Returns whether anything changed.
    mutating func replace(service key: String, with records: [DNSRecord]) -> Bool {
        let old: Set<DNSRecord> = Set(byService[key] ?? [])
        let removed: Set<DNSRecord> = old.subtracting(records)
        let added: [DNSRecord] = records.filter { !old.contains($0) }
        byService[key] = records.isEmpty ? nil : records
        for name in Set(removed.map(\.name)) {
            byName[name]?.removeAll { removed.contains($0) }
            guard byName[name]?.isEmpty == true else { continue }
            byName[name] = nil
            count(name, by: -1)
        }
        for record in added {
            if byName[record.name] == nil { count(record.name, by: 1) }
            byName[record.name, default: []].append(record)
        }
        return !removed.isEmpty || !added.isEmpty
    }

    mutating func replace(custom records: [DNSRecord]) {
        for name in custom.keys { count(name, by: -1) }
        custom = Dictionary(grouping: records, by: \.name)
        for name in custom.keys { count(name, by: 1) }
    }

    /// The status and sections of the answer, or nil if the name is not the cluster's.
    func lookup(_ name: DNSName, _ type: RecordType) -> DNSMessage? {
        let key: DNSName = name.lowercased
        let labels: [String] = key.labels
        let isInDomain: Bool = labels.reversed().starts(with: domainLabels.reversed())
        var records: [DNSRecord]? =
            custom[key] ?? byName[key] ?? machine?.records(of: key, labels: labels)
        if records == nil, isInDomain {
            records = descendants[key] == nil ? podRecords(key, labels) : []
        }
        guard records != nil || isInDomain || isOwnReverseName(labels) else { return nil }
        if records?.count ?? 0 > 1, let label = Self.address(ofReverseName: labels)?.dashed {
            // Most clients use only the first name, so a pod's own hostname goes first.
            func isDashed(_ record: DNSRecord) -> Bool {
                DNSName(wire: record.data).labels.first == label
            }
            records = records.map { all in all.filter { !isDashed($0) } + all.filter(isDashed) }
        }
        var result = DNSMessage(status: records == nil ? .nameError : .success)
        var targets: Set<DNSName> = []
        for var record in records ?? []
        where record.type == type || record.type == .cname || type == .any {
            record.name = name
            result.answers.append(record)
            guard type == .srv, record.type == .srv else { continue }
            let target = DNSName(wire: Bytes(record.data.dropFirst(6)))
            guard targets.insert(target).inserted else { continue }
            result.additionals += (custom[target] ?? byName[target] ?? []).filter {
                $0.type != .srv
            }
        }
        if result.answers.isEmpty {
            var authority: DNSRecord = self.authority
            if !isInDomain {
                let zone: DNSName = labels.count == 6 ? Self.reverseZone : Self.ipv6ReverseZone
                authority.name = Self.address(ofReverseName: labels) == nil ? key : zone
            }
            result.authorities = [authority]
        }
        return result
    }

    /// `1-2-3-4.NAMESPACE.pod` has the address that it spells, whether or not a pod has it.
    private func podRecords(_ name: DNSName, _ labels: [String]) -> [DNSRecord]? {
        let own: ArraySlice<String> = labels.dropLast(domainLabels.count)
        guard own.last == "pod", own.count <= 3 else { return nil }
        guard own.count == 3 else { return [] }
        let parts: [Substring] = own[0].split(separator: "-", omittingEmptySubsequences: false)
        let address: IPAddress? =
            IPAddress(parts.joined(separator: ".")) ?? IPAddress(parts.joined(separator: ":"))
        return address.map {
            [DNSRecord(name, $0.isIPv6 ? .aaaa : .a, ttl: Self.ttl, data: $0.bytes)]
        }
    }

    private func isOwnReverseName(_ labels: [String]) -> Bool {
        guard let address = Self.address(ofReverseName: labels) else { return false }
        return ranges.contains { $0.contains(address) }
    }

    private static func address(ofReverseName labels: [String]) -> IPAddress? {
        if labels.count == 6, labels[4...] == ["in-addr", "arpa"] {
            return IPAddress(labels[..<4].reversed().joined(separator: "."))
        }
        guard labels.count == 34, labels[32...] == ["ip6", "arpa"],
            labels[..<32].allSatisfy({ $0.utf8.count == 1 })
        else { return nil }
        let bytes: Bytes = stride(from: 31, to: 0, by: -2).compactMap {
            UInt8(labels[$0] + labels[$0 - 1], radix: 16)
        }
        return bytes.count == 16 ? IPAddress(bytes: bytes) : nil
    }

    private mutating func count(_ name: DNSName, by change: Int) {
        for ancestor in sequence(first: name, next: \.parent).dropFirst() {
            let total: Int = descendants[ancestor, default: 0] + change
            descendants[ancestor] = total > 0 ? total : nil
        }
    }

    private static func fixedName(_ text: String) -> DNSName {
        guard let name = DNSName(text) else { preconditionFailure("\(text) is not a DNS name") }
        return name
    }
}
