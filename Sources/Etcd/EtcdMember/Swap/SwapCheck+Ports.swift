import Basics
import Glibc
import Host
import MemberFiles
import NIOCore
import NIOPosix
import PKI
import Replica
import ReplicaCore

extension SwapCheck {
    private var group: any EventLoopGroup { MultiThreadedEventLoopGroup.singleton }

    mutating func checkCertificates() {
        let member: EtcdMember = member
        problems.take(try member.tokens())
        problems.take(try member.flags.isOn("client-cert-auth"))
        let ports: [EtcdURL] = member.options.listenClients + member.options.listenMetrics
        if ports.contains(where: \.isSecure), checkFiles(prefix: "") {
            problems.take(try member.clientTLS())
        }
        if member.options.listenPeer.isSecure, checkFiles(prefix: "peer-") {
            do { try shakeHands(try member.peerTLS()) } catch { problems.add("\(error)") }
        }
    }

    /// Returns whether all could be read.
    private mutating func checkFiles(prefix: String) -> Bool {
        var areRead: Bool = true
        for name in ["cert-file", "key-file", "trusted-ca-file"] {
            guard let path = member.path(prefix + name) else { continue }
            let source: String = member.flags.source(prefix + name)
            do {
                let text: String = try Files.loadText(path)
                guard name != "key-file" else { continue }
                let all: [String] = CertificateFiles.certificates(in: text)
                guard !all.isEmpty else { throw HostError("\(path) has no certificate in PEM") }
                // One valid authority may be enough.
                let reasons: [String?] = all.prefix(name == "cert-file" ? 1 : .max).map {
                    CertificatePair.invalidity($0, at: .now())
                }
                if !reasons.contains(nil), let reason = reasons[0] {
                    problems.add("\(source): \(path) \(reason)")
                }
            } catch {
                problems.add("\(source): \(error)")
                areRead = false
            }
        }
        return areRead
    }

    /// Peers show one certificate in both directions, which etcd does not demand. This member
    /// connects to itself on a free port of loopback.
    private func shakeHands(_ tls: ReplicaConfiguration.PeerTLS) throws {
        guard !member.trustsNoPeer else { return }
        var own = ReplicaMember(id: 1, name: "check", peerHost: "127.0.0.1", peerPort: 0)
        let configuration = ReplicaConfiguration(
            directory: scratch, clusterID: 1, name: own.name, members: [], tls: tls, group: group,
            seed: 0)
        let meeting = try PeerMeeting(configuration, as: own) { _ in [] }
        defer { meeting.close() }
        own.peerPort = meeting.ports.first ?? 0
        guard case .failure(let error) = meeting.ask([own]).first else { return }
        throw HostError(
            "\(member.flags.source("peer-cert-file")): peers would refuse it (\(error)); it must"
                + " come from --peer-trusted-ca-file, and be valid for servers and clients")
    }

    /// etcd has the ports themselves, so only their addresses are tried.
    mutating func checkListeners() {
        let options: EtcdOptions = member.options
        for url in options.listenPeers + options.listenClients + options.listenMetrics {
            do {
                if let folder = url.socketPath.map(Files.folder) {
                    guard unsafe access(folder, W_OK | X_OK) != 0 else { continue }
                    throw Files.failure("cannot write to", folder)
                }
                try ServerBootstrap(group: group).bind(host: url.address, port: 0).wait()
                    .close().wait()
            } catch {
                problems.add("cannot listen on \(url.text): \(error)")
            }
        }
    }

    mutating func checkPeers(_ peers: [ReplicaMember]) {
        for peer in peers {
            let host: String = PeerAddress(peer.peerAddress)?.host ?? peer.peerHost
            do {
                try ClientBootstrap(group: group).connectTimeout(.seconds(5))
                    .connect(host: host, port: peer.peerPort).wait().close(promise: nil)
            } catch {
                problems.add(
                    "member \(peer.shownName) cannot be reached at \(peer.peerAddress), and the"
                        + " conversion needs all members; start it, or remove it in etcd")
            }
        }
    }
}
