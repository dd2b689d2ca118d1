/// A kind of partition that consensus protocols are known to get wrong, as a seed's only fault.
public enum NamedScenario: String, Sendable, CaseIterable {
    case isolatedLeader = "isolated-leader"
    case oneWayLink = "one-way-link"
    case bridge
    case flappingLink = "flapping-link"
    case partitionDuringMemberChange = "partition-during-member-change"

    /// The fault that brings it about.
    public var fault: FaultKind {
        switch self {
        case .isolatedLeader: .isolateLeader
        case .oneWayLink: .oneWayLink
        case .bridge: .bridge
        case .flappingLink: .flap
        case .partitionDuringMemberChange: .splitChange
        }
    }
}
