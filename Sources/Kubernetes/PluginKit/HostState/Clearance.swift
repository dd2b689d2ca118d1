import Basics
import Documents
import Host

/// The network process's answer to one `PodRecord`.
public struct Clearance: Sendable, Hashable {
    public var uid: String
    /// Copied from the record.
    public var token: String
    /// Why the pod must not start. Nil once the kernel has its NetworkPolicy rules.
    public var problem: String?

    public init(uid: String, token: String, problem: String?) {
        self.uid = uid
        self.token = token
        self.problem = problem
    }

    /// The answers in a node's `RunFolder`, by address.
    public static func read(in directory: String) -> [String: Clearance] {
        guard let bytes = try? Files.read(path(in: directory)), let json = try? JSON.parse(bytes),
            json["format"]?.intValue == 1
        else { return [:] }
        let answers: [String: Clearance]? = json["addresses"]?.members {
            Clearance(
                uid: $0["uid"]?.stringValue ?? "", token: $0["token"]?.stringValue ?? "",
                problem: $0["problem"]?.stringValue)
        }
        return answers ?? [:]
    }

    /// Replaces the node's file as a whole.
    public static func write(_ answers: [String: Clearance], in directory: String) throws {
        let members: [String: JSON] = answers.mapValues { answer in
            var json: JSON = ["uid": .string(answer.uid), "token": .string(answer.token)]
            json["problem"] = answer.problem.map(JSON.string)
            return json
        }
        let json: JSON = ["format": 1, "addresses": JSON(members: members)]
        try Files.replace(path(in: directory), with: json.bytes())
    }

    private static func path(in directory: String) -> String { directory + "/clearances.json" }
}
