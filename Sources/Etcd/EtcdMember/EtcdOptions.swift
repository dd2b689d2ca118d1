import Basics
import EtcdAPI
public import Housekeeping
import MemberFiles

/// One member as etcd's flags describe it.
public struct EtcdOptions: Sendable {
    public struct Member: Sendable, Hashable {
        public var name: String
        public var peerURL: EtcdURL
        public var id: UInt64
    }

    public var name: String
    public var dataDirectory: String
    /// Never empty, and all of one scheme.
    public var listenPeers: [EtcdURL]
    public var listenPeer: EtcdURL { listenPeers[0] }
    public var listenClients: [EtcdURL]
    public var listenMetrics: [EtcdURL]
    public var advertiseClients: [String]
    /// By name, this one among them. After the first start this one at most, without an id.
    public var members: [Member]
    public var clusterID: UInt64
    public var isExisting: Bool
    public var heartbeatMilliseconds: UInt64?
    public var electionMilliseconds: UInt64?
    public var quotaBytes: UInt64
    public var requestBytesMax: Int
    public var transactionOperationsMax: Int
    public var concurrentStreamsMax: UInt32
    public var compaction: AutoCompaction?
    public var corruptCheckMilliseconds: UInt64?
    public var progressMilliseconds: UInt64?
    public var tokens: EtcdTokens
    public var tlsPolicy: EtcdTLSPolicy

    /// The data directory that the flags name.
    static func dataDirectory(of flags: EtcdFlags) -> String {
        // An empty one is none, as in etcd. Release 0.3 took it for the working directory.
        if let given = flags.values["data-dir"], !given.isEmpty || DataDirectory(given).hasLayout {
            return given
        }
        return flags.text("name", default: "default") + ".etcd"
    }

    /// - Parameter isFirstStart: if not, the flags say nothing of the other members.
    public init(_ flags: EtcdFlags, isFirstStart: Bool = true) throws(EtcdFlags.Failure) {
        var problems = Problems()
        self.init(flags, isFirstStart: isFirstStart, &problems)
        try problems.check()
    }

    /// Has a default in the place of each value that is wrong.
    init(_ flags: EtcdFlags, isFirstStart: Bool, _ problems: inout Problems) {
        let name = flags.text("name", default: "default")
        self.name = name
        dataDirectory = Self.dataDirectory(of: flags)
        listenPeers = Self.peerListeners(flags, &problems)
        listenClients = Self.clientListeners(flags, &problems)
        listenMetrics = problems.take(try flags.urls("listen-metrics-urls", default: "")) ?? []
        advertiseClients =
            problems.take(
                try flags.urls("advertise-client-urls", default: "http://localhost:2379")
                    .map(\.text)) ?? []
        if isFirstStart {
            (members, clusterID) = problems.take(try Self.cluster(flags, name)) ?? ([], 0)
        } else {
            (members, clusterID) = (problems.take(try Self.ownMember(flags, name)) ?? [], 0)
        }
        let state = flags.text("initial-cluster-state", default: "new")
        isExisting = state == "existing"
        if !isExisting, state != "new" {
            problems.add(
                "\(flags.source("initial-cluster-state")): \(state) is neither new nor existing")
        }
        (heartbeatMilliseconds, electionMilliseconds) =
            problems.take(try Self.times(flags)) ?? (nil, nil)
        quotaBytes = UInt64(max(0, problems.take(try flags.number("quota-backend-bytes")) ?? 0))
        requestBytesMax =
            problems.take(
                try Self.limit(flags, "max-request-bytes", ceiling: Limits.requestBytesCeiling))
            ?? Limits.requestBytesMax
        transactionOperationsMax =
            problems.take(
                try Self.limit(flags, "max-txn-ops", ceiling: Limits.transactionOperationsCeiling))
            ?? Limits.transactionOperationsMax
        concurrentStreamsMax = problems.take(try Self.streams(flags)) ?? .max
        compaction = problems.take(try AutoCompaction(flags))
        corruptCheckMilliseconds = problems.take(
            try Self.period(flags, "corrupt-check-time", takesZero: true))
        progressMilliseconds = problems.take(
            try Self.period(flags, "watch-progress-notify-interval", takesZero: false))
        tokens =
            problems.take(try EtcdTokens(flags)) ?? .simple(lifeSeconds: TokenTable.lifeSeconds)
        tlsPolicy = problems.take(try EtcdTLSPolicy(flags)) ?? EtcdTLSPolicy()
        for url in listenPeers + members.map(\.peerURL) where url.socketPath != nil {
            problems.add("\(url.text): peers need http or https")
        }
    }

    private static func peerListeners(_ flags: EtcdFlags, _ problems: inout Problems) -> [EtcdURL] {
        let (name, fallback) = ("listen-peer-urls", EtcdURL(localPort: 2380))
        let urls: [EtcdURL] = flags.listeners(name, default: fallback.text, &problems)
        if flags.list(name, default: fallback.text).isEmpty {
            problems.add("\(flags.source(name)) needs a URL")
        } else if Set(urls.map(\.isSecure)).count > 1 {
            problems.add("\(flags.source(name)) mixes http and https")
        }
        return urls.isEmpty ? [fallback] : urls
    }

    /// etcd splits HTTP from gRPC for the sake of Go's scheduling. Here each port serves both.
    private static func clientListeners(_ flags: EtcdFlags, _ problems: inout Problems) -> [EtcdURL]
    {
        let urls: [EtcdURL] = flags.listeners(
            "listen-client-urls", default: "http://localhost:2379", &problems)
        let more: [EtcdURL] = flags.listeners("listen-client-http-urls", default: "", &problems)
        for url in more where urls.contains(where: url.sharesPort) {
            problems.add(
                "\(flags.source("listen-client-http-urls")): the port of \(url.text) is also in"
                    + " --listen-client-urls")
        }
        return urls + more
    }

    /// This member at the peer URL that the flags give it, if they do.
    private static func ownMember(
        _ flags: EtcdFlags, _ name: String
    ) throws(EtcdFlags.Failure) -> [Member] {
        let listed: [EtcdURL] = flags.list("initial-cluster", default: "")
            .filter { $0.hasPrefix(name + "=") }
            .compactMap { EtcdURL($0.dropFirst(name.count + 1)) }
        let advertised: [EtcdURL] = try flags.urls("initial-advertise-peer-urls", default: "")
        return (advertised + listed).prefix(1).map { Member(name: name, peerURL: $0, id: 0) }
    }

    private static func cluster(
        _ flags: EtcdFlags, _ name: String
    ) throws(EtcdFlags.Failure) -> ([Member], UInt64) {
        let advertised = try flags.urls(
            "initial-advertise-peer-urls", default: "http://localhost:2380")
        let parts = flags.list(
            "initial-cluster", default: "\(name)=\(advertised.first?.text ?? "")")
        let token = flags.text("initial-cluster-token", default: "etcd-cluster")
        let source = flags.source("initial-cluster")
        var members: [Member] = []
        for part in parts {
            let sides = part.split(separator: "=", maxSplits: 1)
            guard sides.count == 2, let url = EtcdURL(sides[1]) else {
                throw EtcdFlags.Failure(description: "\(source): \(part) is not NAME=URL")
            }
            let name = String(sides[0])
            guard !members.contains(where: { $0.name == name }) else {
                throw EtcdFlags.Failure(description: "\(source): \(name) has more than one URL")
            }
            members.append(
                Member(
                    name: name, peerURL: url,
                    id: EtcdIdentity.member(peerURLs: [url.text], token: token)))
        }
        guard let own = members.first(where: { $0.name == name }) else {
            throw EtcdFlags.Failure(
                description: "\(source): couldn't find local name \"\(name)\" in the initial"
                    + " cluster configuration")
        }
        if flags.values["initial-advertise-peer-urls"] != nil, advertised != [own.peerURL] {
            throw EtcdFlags.Failure(
                description: "\(source) has \(own.peerURL.text) for \(name), but"
                    + " \(flags.source("initial-advertise-peer-urls")) is"
                    + " \(advertised.map(\.text).joined(separator: ","))")
        }
        guard members.allSatisfy({ $0.peerURL.isSecure == own.peerURL.isSecure }) else {
            throw EtcdFlags.Failure(description: "\(source) mixes http and https")
        }
        members.sort { $0.name < $1.name }
        return (members, EtcdIdentity.cluster(members: members.map(\.id)))
    }

    private static func times(
        _ flags: EtcdFlags
    ) throws(EtcdFlags.Failure) -> (UInt64?, UInt64?) {
        let heartbeat = try flags.number("heartbeat-interval")
        var election = try flags.number("election-timeout")
        for (name, value) in [("heartbeat-interval", heartbeat), ("election-timeout", election)] {
            if let value, value < 1 || value > 50_000 {
                throw flags.failure(of: name, "\(value) ms is not within 1 and 50000")
            }
        }
        // A heartbeat that is too slow for Martlet's timeout was chosen for etcd's.
        if election == nil, let heartbeat, 5 * heartbeat > 300 {
            election = max(1_000, 5 * heartbeat)
        }
        let (beat, silence) = (heartbeat ?? 50, election ?? 300)
        guard silence >= 5 * beat else {
            throw EtcdFlags.Failure(
                description: "--election-timeout[\(silence)ms] should be at least as 5 times as"
                    + " --heartbeat-interval[\(beat)ms]")
        }
        return (heartbeat.map { UInt64($0) }, election.map { UInt64($0) })
    }

    private static func limit(
        _ flags: EtcdFlags, _ name: String, ceiling: Int
    ) throws(EtcdFlags.Failure) -> Int? {
        guard let number = try flags.number(name) else { return nil }
        guard 1...Int64(ceiling) ~= number else {
            throw flags.failure(of: name, "\(number) is not within 1 and \(ceiling)")
        }
        return Int(number)
    }

    /// As with etcd, 0 is no limit.
    private static func streams(_ flags: EtcdFlags) throws(EtcdFlags.Failure) -> UInt32 {
        let name = "max-concurrent-streams"
        let number = try flags.number(name) ?? 0
        guard let streams = UInt32(exactly: number) else {
            throw flags.failure(of: name, "\(number) is not within 0 and \(UInt32.max)")
        }
        return streams == 0 ? .max : streams
    }

    /// Milliseconds. 0 means never where it is taken, and elsewhere the default, as in etcd.
    private static func period(
        _ flags: EtcdFlags, _ name: String, takesZero: Bool
    ) throws(EtcdFlags.Failure) -> UInt64? {
        guard let text = flags.values[name] else { return nil }
        guard let milliseconds = EtcdFlags.count(of: .milliseconds(1), in: text) else {
            throw flags.failure(of: name, "\(text) is not a time as 20s")
        }
        guard milliseconds > 0 else { return takesZero ? 0 : nil }
        return max(100, milliseconds)
    }
}
