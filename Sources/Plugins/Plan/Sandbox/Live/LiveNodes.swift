import Basics
import DynamicAdmission
import Kinds
package import Logging
import ObjectCache
import Objects
package import Pipeline
package import PluginParameters
package import Store

/// The simulated nodes of a real cluster, in real time. Their writes pass the node gate, as an
/// agent's do.
///
/// The nodes are divided by name into groups with a task each. A task waits for one write at a
/// time, and one task could not renew the Leases of thousands of nodes.
package struct LiveNodes: Sendable {
    /// Of a Node that is simulated although `martlet up` has not made it.
    package static let annotation: String = "martlet.io/simulated"
    static let groupCount: Int = 16

    private let names: [String]
    private let ranges: PodRanges
    private let pipeline: WritePipeline

    /// The nodes with these names register themselves, with their pod ranges from `ranges`.
    package init(_ names: [String], ranges: PodRanges, pipeline: WritePipeline) {
        (self.names, self.ranges, self.pipeline) = (names, ranges, pipeline)
    }

    package init(_ names: [String], ranges: PodRanges, store: any Store, log: Logger) {
        let cache = ObjectCache(store: store, namesOnly: [.event], log: log)
        self.init(names, ranges: ranges, pipeline: .standard(cache: cache, log: log))
    }

    /// The same in every run, so that a restarted group knows the addresses that it gave out.
    static func group(of name: String) -> Int {
        let hash: UInt32 = name.utf8.reduce(2_166_136_261) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return Int(hash ^ hash >> 16) % groupCount
    }

    /// Runs until the task is cancelled. Calls `onReady` once, when every node has reported.
    package func run(onReady: @escaping @Sendable () -> Void) async {
        let waiting: Locked<Int> = Locked(Self.groupCount)
        await withTaskGroup(of: Void.self) { tasks in
            for index in 0..<Self.groupCount {
                tasks.addTask {
                    await LiveNodeGroup(index, profiles(of: index), pipeline: pipeline).run {
                        let left: Int = waiting.withLock { count in
                            count -= 1
                            return count
                        }
                        if left == 0 { onReady() }
                    }
                }
            }
        }
    }

    private func profiles(of group: Int) -> [NodeProfile] {
        names.enumerated().filter { Self.group(of: $1) == group }.map { index, name in
            var profile = NodeProfile(name: name, number: index + 1)
            profile.podRange = ranges.range(ofNode: name) ?? profile.podRange
            return profile
        }
    }
}
