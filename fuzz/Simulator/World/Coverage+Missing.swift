import Raft

/// A fault that strikes nobody any more proves nothing, and fails nothing by itself.
extension Coverage {
    /// From so many whole seeds on, all that is looked for here has happened, dozens of times as a
    /// rule.
    public static let seedsForAll = 1_000

    /// What has not happened, in words.
    public var missing: [String] {
        var missing: [String] = []
        for fault in FaultKind.allCases {
            if fault.sparesLeader {
                let times = count(of: fault, .follower) + count(of: fault, nil)
                if times == 0 { missing.append("\(fault) met nobody") }
            } else {
                if !fault.strikesLeader, count(of: fault, .follower) == 0 {
                    missing.append("\(fault) met no follower")
                }
                if count(of: fault, .leader) == 0 { missing.append("\(fault) met no leader") }
            }
        }
        // It takes more than one state that is wrong or away for nobody to know who is right.
        for finding in Finding.allCases where finding != .corruptAlarm && count(of: finding) == 0 {
            missing.append("no \(finding)")
        }
        for reach in Reach.allCases where count(of: reach) == 0 { missing.append("no \(reach)") }
        return missing
    }
}

extension FaultKind {
    /// Its victim does not lead, and may not be a member yet.
    fileprivate var sparesLeader: Bool {
        switch self {
        case .snapshotCut, .lostLearner, .removedJoiner, .rashChange: true
        default: false
        }
    }
}
