import Basics
import Documents

/// Alarms as etcd numbers them. One that is not known is read as `none`.
public enum AlarmKind: UInt64, Sendable {
    case none, noSpace, corrupt

    init(within reader: inout ProtobufReader) throws(DecodingFailure) {
        self = AlarmKind(rawValue: try reader.unsigned()) ?? AlarmKind.none
    }
}

/// What an `AlarmRequest` asks for. One that is not known is refused.
public enum AlarmAction: UInt64, Sendable {
    case get, activate, deactivate

    init(within reader: inout ProtobufReader) throws(DecodingFailure) {
        guard let known = AlarmAction(rawValue: try reader.unsigned()) else {
            throw reader.failure("unknown action")
        }
        self = known
    }
}
