package import Basics
package import HostFiles

package import struct Host.HostError

extension NetworkSettings {
    /// Each range with its flag, the pod ranges first.
    package var rangesByFlag: [(flag: String, range: IPNetwork)] {
        clusterRanges.map { ("--cluster-cidr", $0) } + serviceRanges.map { ("--service-cidr", $0) }
    }

    /// Takes the settings that may change at any start.
    package mutating func adoptModes(_ asked: NetworkOptions) {
        proxyMode = asked.proxyMode ?? proxyMode
        tokenIssuers = asked.tokenIssuers ?? tokenIssuers
        nodePorts = asked.nodePorts ?? nodePorts
    }

    /// Throws if the flags name another domain, which running pods and their tokens would not know.
    package func requireDomain(_ asked: NetworkOptions) throws(HostError) {
        guard let wanted: String = asked.clusterDomain, wanted != domain else { return }
        throw HostError(
            "--cluster-domain \(wanted): the cluster uses \(domain), which cannot be changed")
    }

    /// Takes the IPv6 ranges of the flags. They can be added if `mayAdd`, and never change.
    package mutating func adoptIPv6(_ asked: NetworkOptions, mayAdd: Bool) throws(HostError) {
        let flags: [(name: String, asked: IPNetwork?, actual: IPNetwork?)] = [
            ("--service-cidr", asked.ipv6ServiceRange, ipv6?.service),
            ("--cluster-cidr", asked.ipv6ClusterRange, ipv6?.cluster),
        ]
        if ipv6 == nil, mayAdd, let service = flags[0].asked, let cluster = flags[1].asked {
            ipv6 = IPv6Ranges(service: service, cluster: cluster)
            return
        }
        for (name, asked, actual) in flags {
            guard let asked, asked != actual else { continue }
            guard actual != nil || !mayAdd else {
                throw HostError(
                    "\(name) \(asked): dual stack needs an IPv6 range in both --cluster-cidr and"
                        + " --service-cidr")
            }
            throw HostError(
                "\(name) \(asked): the cluster uses \(actual?.description ?? "only IPv4"), which"
                    + " cannot be changed")
        }
    }

    /// Checks the IPv6 ranges against each other, the IPv4 pod range and the kernel.
    ///
    /// - Parameter isUsable: false if the kernel has no IPv6, and this process would configure it.
    package func checkIPv6(_ asked: NetworkOptions, isUsable: Bool) throws(HostError) {
        guard let ipv6 else {
            guard let range = asked.nodePortRanges?.first(where: { $0.base.isIPv6 }) else {
                return
            }
            throw HostError("--nodeport-addresses \(range): the cluster uses only IPv4")
        }
        guard !ipv6.cluster.overlaps(ipv6.service) else {
            throw HostError(
                "--cluster-cidr \(ipv6.cluster) overlaps the Service range \(ipv6.service)")
        }
        let lengthMax: Int = clusterRange.prefixLength + 40
        guard ipv6.cluster.prefixLength <= lengthMax else {
            throw HostError(
                "--cluster-cidr \(ipv6.cluster) needs a /64 for each /24 of \(clusterRange), so at"
                    + " least a /\(lengthMax)")
        }
        guard isUsable else {
            throw HostError(
                "the cluster is dual-stack, but this host has no IPv6; see"
                    + " net.ipv6.conf.default.disable_ipv6")
        }
    }
}
