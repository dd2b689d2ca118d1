import AddressRecords
import Basics
import HostFiles
import Objects
import PluginParameters

extension HostSetting {
    /// The settings with which a server or an agent becomes one host of several.
    static let ofJoinedHosts: [HostSetting] =
        section(.joining, joinedServer.map { $0.of(.only(.server)) })
        + section(.joining, joinedHost.map { $0.of(.joined) }) + singleProcess

    private static let joinedServer: [HostSetting] = [
        HostSetting(
            "cluster-init", .toggle,
            "Start a cluster that other hosts can join, unless this host has one."
        ).memory(.once),
        HostSetting(
            "agent-token", \.options.agentToken, .text.named("token"),
            "A secret of your choice with which agents can join, but no servers."
        ).memory(.once).needs(.controlPlane),
        HostSetting(
            "agent-token-file", \.options.agentTokenPath, .file, "File that holds that secret."
        ).memory(.once).needs(.controlPlane),
        HostSetting(
            "tls-san", \.options.tlsNames, .list(tlsNames),
            "Further name or address for the API's certificate; repeatable."
        ).needs(.controlPlane).kept { try $0.joined?.tlsNames ?? [] }
            .forgotten { $0.member?.tlsNames = [] },
        HostSetting(
            "api-address", \.options.apiAddress,
            FlagSyntax<IPAddress?>.one(apiAddress) { " is an IPv4 unicast address, not \($0)" }
                .named("ip"),
            "Free IPv4 address on the servers' subnet at which one of them answers, or `none`."
                + " Servers that join later take it over."
        ).memory(.cluster).needs(.controlPlane),
        HostSetting(
            "address-pool", \.options.addressPool, .checked(addressPool).named("cidr,..."),
            "Free addresses on the hosts' subnet for LoadBalancer Services and Gateways."
                + " Takes CIDRs and FIRST-LAST ranges, and replaces the cluster's pool."
        ).memory(.cluster).needs(.controlPlane),
        HostSetting(
            "pod-network", \.options.podNetwork,
            .one(PodNetworkMode.init) { " is vxlan, direct, cni or wireguard, not \($0)" },
            "Pod traffic between hosts, for the whole cluster. By default vxlan."
        ).needs(.controlPlane),
        HostSetting(
            "store-port", \.options.storePort, .integer(1...65_534) { " is 1 to 65534, not \($0)" },
            "Store client port; the peer port is the next one. By default 2379."
        ).needs(.replica),
    ]

    private static let joinedHost: [HostSetting] = [
        HostSetting(
            "server", \.options.server,
            .one({ ServerAddress(url: $0) }) { " is https://HOST[:PORT], not \($0)" }.named("url"),
            "Join through this server: https://HOST:6443."
        ).kept { [try $0.joined?.server?.description].compactMap { $0 } },
        HostSetting(
            "token", \.options.token, .text,
            "Token from `martlet token create`, or a secret that the first server has too."
                + " By default from MARTLET_TOKEN."
        ).memory(.once),
        HostSetting("token-file", \.options.tokenPath, .path, "File that holds the token.")
            .memory(.once),
        HostSetting(
            "rejoin", \.options.rejoins, .toggle,
            "Join again with a new token after a removal or a restore. Local volumes stay."
        ).memory(.once),
        HostSetting(
            "node-name", \.options.name, .text, "Name of the node. By default the host name."
        ).kept { [try $0.joined?.identity.name].compactMap { $0 } },
        HostSetting(
            "node-ip", \.options.nodeAddresses, .checked(nodeAddresses),
            "IPv4 address at which other hosts reach this one, or V4,V6. By default detected."
        ).alias("node-address"),
        HostSetting(
            "node-external-ip", \.options.externalAddresses,
            .one(externalAddresses) { " is a unicast address or V4,V6, not \($0)" }.named("ip"),
            "Address at which clients outside reach this host, also through NAT, or V4,V6."
        ).needs(.node),
        HostSetting(
            "node-label", \.options.labels, .list(labels).named("key=value"),
            "Label of the Node; repeatable."
        ).needs(.node).kept { try $0.joined?.identity.labels.map { "\($0)=\($1)" }.sorted() ?? [] }
            .forgotten { $0.member?.identity.labels = [:] },
        HostSetting(
            "node-taint", \.options.taints, .list(taints).named("key[=value]:effect"),
            "Taint of the Node; repeatable."
        ).needs(.node).kept { try $0.joined?.identity.taints.map(\.text) ?? [] }
            .forgotten { $0.member?.identity.taints = [] },
        HostSetting(
            "cni-conf-dir", \.options.cniConfiguration, .folder,
            "With --pod-network cni: the configuration. By default /etc/cni/net.d."
        ).needs(.node),
        HostSetting(
            "cni-bin-dir", \.options.cniPlugins, .folder,
            "With --pod-network cni: the plugins. By default /opt/cni/bin."
        ).needs(.node),
    ]

    /// These say which process of which directory a command runs.
    private static let singleProcess: [HostSetting] = [
        HostSetting(
            "data-dir", .folder,
            "Data directory. With --cluster-init or --server, /var/lib/martlet by default."
        ).of(.only(.server)).memory(.once),
        HostSetting(
            "data-dir", .folder,
            "Data directory. By default /var/lib/martlet."
        ).of(.only(.agent)).memory(.once),
        HostSetting("data-dir", .folder, "Data directory of the cluster.")
            .of(.only(.network)).memory(.once),
        HostSetting("replica", FlagSyntax<Int>.integer, "Number of the replica to run.")
            .of(.only(.server)).memory(.once),
        HostSetting(
            "node", .text, "Run only this agent of a prepared data directory. By default node-1."
        ).of(.only(.agent)).memory(.once),
        HostSetting(
            "api-port", \.options.apiPort, .integer(1...65_535) { " is 1 to 65535, not \($0)" },
            "Port of the API, with --cluster-init, --server or --store-endpoints."
        ).of(.only(.server)).needs(.controlPlane),
        HostSetting("describe-etcd-flags", .toggle, nil).of(.only(.server)).memory(.once),
    ]

    private static func tlsNames(_ texts: [String]) throws(FlagError) -> [String] {
        let names: [String] = texts.commaSeparated.map { $0.lowercased() }
        for name in names where IPAddress(name) == nil {
            guard NameRules.dnsSubdomain(String(name.trimmingPrefix("*."))).isEmpty else {
                throw FlagError("--tls-san \(name) is not a DNS name or an IP address")
            }
        }
        return names
    }

    /// `.some(nil)` for `none`.
    private static func apiAddress(_ text: String) -> IPAddress?? {
        if text == "none" { return .some(nil) }
        guard let address = IPAddress(text), !address.isIPv6, AddressPool.isUnicast(address) else {
            return .none
        }
        return address
    }

    private static func addressPool(_ text: String, flag: String) throws(FlagError) -> AddressPool {
        do { return try AddressPool(parsing: text) } catch { throw FlagError("--\(flag) \(error)") }
    }

    private static func nodeAddresses(_ text: String, flag: String) throws(FlagError) -> [IPAddress]
    {
        let (first, second): (String, String?) = NetworkOptions.families(of: text)
        guard let address = IPAddress(first), !address.isIPv6, !address.isLoopback else {
            throw FlagError("--\(flag) is an IPv4 address outside loopback, not \(text)")
        }
        guard let second else { return [address] }
        guard let other = IPAddress(second), IPv6Ranges.serviceRange(second + "/64") != nil else {
            throw FlagError("--\(flag) \(text): \(second) is not a global IPv6 address")
        }
        return [address, other]
    }

    private static func externalAddresses(_ text: String) -> [IPAddress]? {
        let parts: [Substring] = text.split(separator: ",", omittingEmptySubsequences: false)
        let addresses = parts.compactMap { IPAddress(String($0)) }.filter(AddressPool.isUnicast)
        return Set(addresses.map(\.isIPv6)).count == parts.count ? addresses : nil
    }

    private static func labels(_ texts: [String]) throws(FlagError) -> [String: String] {
        var labels: [String: String] = [:]
        for text in texts.commaSeparated {
            let key = String(text.prefix { $0 != "=" })
            let value = String(text.dropFirst(key.count + 1))
            let problems: [String] = NameRules.qualifiedName(key) + NameRules.labelValue(value)
            if let problem = key == text ? "expected KEY=VALUE" : problems.first {
                throw FlagError("--node-label \(text): \(problem)")
            }
            labels[key] = value
        }
        return labels
    }

    private static func taints(_ texts: [String]) throws(FlagError) -> [NodeTaint] {
        var taints: [NodeTaint] = []
        for text in texts.commaSeparated {
            guard let taint = NodeTaint(text) else {
                throw FlagError(
                    "--node-taint is KEY[=VALUE]:NoSchedule|PreferNoSchedule|NoExecute, not \(text)"
                )
            }
            if taints.contains(where: { $0.key == taint.key && $0.effect == taint.effect }) {
                throw FlagError("--node-taint \(text) repeats a key and effect")
            }
            taints.append(taint)
        }
        return taints
    }
}

// Each of these flags fills one field for each address family.
extension HostOptions {
    fileprivate var nodeAddresses: [IPAddress] {
        get { [address, ipv6Address].compactMap { $0 } }
        set { (address, ipv6Address) = (newValue.first, newValue.dropFirst().first) }
    }

    fileprivate var externalAddresses: [IPAddress] {
        get { [externalAddress, externalIPv6Address].compactMap { $0 } }
        set {
            externalAddress = newValue.first { !$0.isIPv6 }
            externalIPv6Address = newValue.first(where: \.isIPv6)
        }
    }
}
