public import Basics
public import Documents

extension StatusUpdate {
    public static let path: String = "/martlet.Node/SetPodStatus"

    public init(key: Bytes, revision: Int64, status: JSON) {
        self.init(key: key, revision: revision, status: status.bytes())
    }
}

extension Heartbeat {
    public static let path: String = "/martlet.Node/Heartbeat"
}
