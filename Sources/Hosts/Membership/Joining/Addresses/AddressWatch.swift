package import Basics
import Credentials
import Host
package import HostFiles
import PKI
package import Supervisor

/// Moves a running host to the new address of its interface, as after a new DHCP lease.
package struct AddressWatch {
    /// A network manager that restarts takes an address away for a moment.
    private static let patienceMilliseconds: UInt64 = 3_000
    /// If the lost address returns within this time, its successor may have been a virtual IP.
    private static let returnMilliseconds: UInt64 = 3_600_000

    private let directory: DataDirectory
    private let isFixed: Bool
    private let notify: Notify
    private let interface: String
    private var address: IPAddress
    private var succession: AddressSuccession
    private var former: (address: IPAddress, prefixLength: Int64?, until: MonotonicTime)?
    private var nextLook: MonotonicTime?
    private var lastProblem: String = ""

    /// With `isFixed`, `--node-ip` names the address, and its loss is only reported.
    package init(
        _ directory: DataDirectory, _ host: HostSettings, isFixed: Bool, notify: @escaping Notify
    ) {
        (self.directory, self.isFixed, self.notify) = (directory, isFixed, notify)
        interface = host.interface ?? ""
        address = host.identity.address
        succession = AddressSuccession(
            prefixLength: host.prefixLength, others: host.otherAddresses ?? [])
    }

    /// True if the data directory now has another address, so that its processes must restart.
    package mutating func hasMoved(now: MonotonicTime) -> Bool {
        guard let assigned: Set<IPAddress> = HostAddress.assigned() else { return false }
        let returned: HostAddress? = returnedAddress(among: assigned, now: now)
        guard returned != nil || !assigned.contains(address) else {
            let new = succession.observe(others: assigned.subtracting([address]), now: now)
            do { try remember(new) } catch {
                notify(.warning("cannot note this host's addresses: \(error)"))
            }
            (nextLook, lastProblem) = (nil, "")
            return false
        }
        if let nextLook, now < nextLook { return false }
        let hasWaited: Bool = nextLook != nil
        nextLook = now.advanced(milliseconds: Self.patienceMilliseconds)
        guard hasWaited else { return false }
        do {
            guard !isFixed else { throw HostError("restart it with another --node-ip") }
            let found: HostAddress =
                try returned ?? HostAddress.successor(on: interface, by: succession)
            try move(to: found)
            let until: MonotonicTime = now.advanced(milliseconds: Self.returnMilliseconds)
            former = returned == nil ? (address, succession.prefixLength, until) : nil
            succession.fallback = nil
            succession.prefixLength = found.prefixLength
            notify(.progress("this host has moved from \(address) to \(found.address)"))
            (address, nextLook) = (found.address, nil)
            return true
        } catch {
            let problem: String = "this host has lost its address \(address): \(error)"
            if problem != lastProblem { notify(.progress(problem)) }
            lastProblem = problem
            return false
        }
    }

    /// The address from which the host has lately moved, if it is back and the host should return.
    private mutating func returnedAddress(among assigned: Set<IPAddress>, now: MonotonicTime)
        -> HostAddress?
    {
        guard let old = former, now < old.until, assigned.contains(old.address) else { return nil }
        let present: [AddressSuccession.Candidate] = HostAddress.candidates(on: interface)
        if let back = present.first(where: { $0.address == old.address }),
            back.prefixLength == old.prefixLength,
            succession.returns(to: back, from: present.first { $0.address == address })
        {
            return HostAddress(old.address)
        }
        former = nil
        return nil
    }

    /// A later start must not take a virtual IP either that has arrived since this one.
    private func remember(_ others: Set<IPAddress>) throws {
        guard !others.isEmpty else { return }
        let new: [IPAddress] = HostAddress.candidates(on: interface).map(\.address)
            .filter(others.contains)
        guard !new.isEmpty else { return }
        try directory.updateHost {
            $0.otherAddresses = Set(($0.otherAddresses ?? []) + new).sorted()
        }
    }

    private func move(to found: HostAddress) throws {
        // Reloaded: the host has run for some time.
        let network: NetworkSettings = try directory.load().network
        for range in [network.clusterRange, network.serviceRange]
        where range.contains(found.address) {
            throw HostError("\(found.address) is in the cluster's range \(range)")
        }
        try directory.updateLayout { $0.replicas[0].host = "\(found.address)" }
        let moved: HostSettings? = try directory.updateHost { host in
            found.record(in: &host)
            if let old = host.ipv6Address, HostLink.holding(old) == nil {
                host.ipv6Address = HostLink.holding(found.address)?.ipv6Addresses.first ?? old
            }
        }
        guard let moved else { throw HostError("\(directory.hostPath) is missing") }
        if moved.identity.role == .server { try directory.issueCertificates() }
    }
}
