public import Documents

/// How much a pod's scheduling rules cost. The scheduler evaluates them for many nodes and pods.
public struct PlacementSize: Sendable, Hashable {
    private static let podTermsMax: Int = 64
    private static let podValuesMax: Int = 2_000
    private static let nodeValuesMax: Int = 10_000
    private static let ordinaryValuesMax: Int = 500

    private var podTerms: Int = 0
    private var affinityValues: Int = 0
    private let spreadValues: Int
    private let nodeValues: Int

    public init(podSpec spec: JSON) {
        func values(_ json: JSON?) -> Int { json.map { Extent($0).nodes } ?? 0 }
        let affinity: JSON? = spec["affinity"]
        for key in ["podAffinity", "podAntiAffinity"] {
            guard let lists: JSONObject = affinity?[key]?.objectValue else { continue }
            for list in lists { podTerms += list.value.elements.count }
            affinityValues += values(affinity?[key])
        }
        spreadValues = values(spec["topologySpreadConstraints"])
        nodeValues =
            values(affinity?["nodeAffinity"]) + values(spec["nodeSelector"])
            + values(spec["tolerations"])
    }

    /// Whether the pod is large enough to wait for ordinary pods of its priority.
    public var isCostly: Bool {
        podTerms > 8 || affinityValues + spreadValues + nodeValues > Self.ordinaryValuesMax
    }

    /// Why the pod's affinity and anti-affinity to other pods have no effect; nil if they have.
    public var affinityExcess: String? {
        let subject: String = "pod affinity and anti-affinity have"
        if podTerms > Self.podTermsMax { return "\(subject) more than \(Self.podTermsMax) terms" }
        guard affinityValues > Self.podValuesMax else { return nil }
        return "\(subject) more than \(Self.podValuesMax) values"
    }

    /// Why the scheduler refuses the pod; nil if it is within all limits.
    public var excess: String? {
        if spreadValues > Self.podValuesMax {
            return "topology spread constraints have more than \(Self.podValuesMax) values"
        }
        guard nodeValues > Self.nodeValuesMax else { return affinityExcess }
        return "node selector, node affinity and tolerations have more than "
            + "\(Self.nodeValuesMax) values"
    }
}
