// Made by tools/generators/make-messages. Do not edit.
// swift-format-ignore-file

package import Basics
package import Documents

package struct DriverEmpty: WireMessage {
    package static var messageName: String { "DriverEmpty" }
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
    }
}

package struct DriverNumber: WireMessage {
    package static var messageName: String { "DriverNumber" }
    package var value: Int64 = 0
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: value = try reader.signed()
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, value)
    }
}

package struct DriverName: WireMessage {
    package static var messageName: String { "DriverName" }
    package var name: String = ""
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: name = try reader.text()
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, name)
    }
}

package struct DriverNames: WireMessage {
    package static var messageName: String { "DriverNames" }
    package var names: [String] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: names.append(try reader.text())
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in names { writer.writeElement(1, Bytes(one.utf8)) }
    }
}

package struct DriverInfo: WireMessage {
    package static var messageName: String { "DriverInfo" }
    package var type: String = ""
    package var name: String = ""
    package var endpoint: String = ""
    package var supportedVersions: [String] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: type = try reader.text()
            case 2: name = try reader.text()
            case 3: endpoint = try reader.text()
            case 4: supportedVersions.append(try reader.text())
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, type)
        writer.write(2, name)
        writer.write(3, endpoint)
        for one in supportedVersions { writer.writeElement(4, Bytes(one.utf8)) }
    }
}

package struct DriverRegistrationStatus: WireMessage {
    package static var messageName: String { "DriverRegistrationStatus" }
    package var registered: Bool = false
    package var error: String = ""
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: registered = try reader.bool()
            case 2: error = try reader.text()
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, registered)
        writer.write(2, error)
    }
}

package struct DriverNodeInfo: WireMessage {
    package struct Topology: WireMessage {
        package static var messageName: String { "Topology" }
        package var segments: [String: String] = [:]
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: try reader.entry(into: &segments, or: "") { entry throws(DecodingFailure) in try entry.text() }
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, entries: segments) { $0.write(2, $1) }
        }
    }
    package static var messageName: String { "DriverNodeInfo" }
    package var nodeID: String = ""
    package var maxVolumes: Int64 = 0
    private var _topology: Topology?
    package var hasTopology: Bool { _topology != nil }
    package var topology: Topology { get { _topology ?? Topology() } set { _topology = newValue } }
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: nodeID = try reader.text()
            case 2: maxVolumes = try reader.signed()
            case 3: _topology = try Topology(within: &reader)
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, nodeID)
        writer.write(2, maxVolumes)
        if let _topology { writer.write(3, _topology) }
    }
}

package struct DriverNodeCapabilities: WireMessage {
    package struct Capability: WireMessage {
        package static var messageName: String { "Capability" }
        private var _rpc: DriverNumber?
        package var hasRpc: Bool { _rpc != nil }
        package var rpc: DriverNumber { get { _rpc ?? DriverNumber() } set { _rpc = newValue } }
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: _rpc = try DriverNumber(within: &reader)
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            if let _rpc { writer.write(1, _rpc) }
        }
    }
    package static var messageName: String { "DriverNodeCapabilities" }
    package var capabilities: [Capability] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: capabilities.append(try Capability(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in capabilities { writer.write(1, one) }
    }
}

package struct DriverVolumeCapability: WireMessage {
    package struct Mount: WireMessage {
        package static var messageName: String { "Mount" }
        package var fsType: String = ""
        package var flags: [String] = []
        package var group: String = ""
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: fsType = try reader.text()
                case 2: flags.append(try reader.text())
                case 3: group = try reader.text()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, fsType)
            for one in flags { writer.writeElement(2, Bytes(one.utf8)) }
            writer.write(3, group)
        }
    }
    package static var messageName: String { "DriverVolumeCapability" }
    private var _block: DriverEmpty?
    package var hasBlock: Bool { _block != nil }
    package var block: DriverEmpty { get { _block ?? DriverEmpty() } set { _block = newValue } }
    private var _mount: Mount?
    package var hasMount: Bool { _mount != nil }
    package var mount: Mount { get { _mount ?? Mount() } set { _mount = newValue } }
    private var _accessMode: DriverNumber?
    package var hasAccessMode: Bool { _accessMode != nil }
    package var accessMode: DriverNumber { get { _accessMode ?? DriverNumber() } set { _accessMode = newValue } }
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: _block = try DriverEmpty(within: &reader)
            case 2: _mount = try Mount(within: &reader)
            case 3: _accessMode = try DriverNumber(within: &reader)
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        if let _block { writer.write(1, _block) }
        if let _mount { writer.write(2, _mount) }
        if let _accessMode { writer.write(3, _accessMode) }
    }
}

package struct DriverStageRequest: WireMessage {
    package static var messageName: String { "DriverStageRequest" }
    package var volumeID: String = ""
    package var publishContext: [String: String] = [:]
    package var stagingPath: String = ""
    private var _capability: DriverVolumeCapability?
    package var hasCapability: Bool { _capability != nil }
    package var capability: DriverVolumeCapability { get { _capability ?? DriverVolumeCapability() } set { _capability = newValue } }
    package var secrets: [String: String] = [:]
    package var volumeContext: [String: String] = [:]
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: volumeID = try reader.text()
            case 2: try reader.entry(into: &publishContext, or: "") { entry throws(DecodingFailure) in try entry.text() }
            case 3: stagingPath = try reader.text()
            case 4: _capability = try DriverVolumeCapability(within: &reader)
            case 5: try reader.entry(into: &secrets, or: "") { entry throws(DecodingFailure) in try entry.text() }
            case 6: try reader.entry(into: &volumeContext, or: "") { entry throws(DecodingFailure) in try entry.text() }
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, volumeID)
        writer.write(2, entries: publishContext) { $0.write(2, $1) }
        writer.write(3, stagingPath)
        if let _capability { writer.write(4, _capability) }
        writer.write(5, entries: secrets) { $0.write(2, $1) }
        writer.write(6, entries: volumeContext) { $0.write(2, $1) }
    }
}

package struct DriverPublishRequest: WireMessage {
    package static var messageName: String { "DriverPublishRequest" }
    package var volumeID: String = ""
    package var publishContext: [String: String] = [:]
    package var stagingPath: String = ""
    package var targetPath: String = ""
    private var _capability: DriverVolumeCapability?
    package var hasCapability: Bool { _capability != nil }
    package var capability: DriverVolumeCapability { get { _capability ?? DriverVolumeCapability() } set { _capability = newValue } }
    package var readonly: Bool = false
    package var secrets: [String: String] = [:]
    package var volumeContext: [String: String] = [:]
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: volumeID = try reader.text()
            case 2: try reader.entry(into: &publishContext, or: "") { entry throws(DecodingFailure) in try entry.text() }
            case 3: stagingPath = try reader.text()
            case 4: targetPath = try reader.text()
            case 5: _capability = try DriverVolumeCapability(within: &reader)
            case 6: readonly = try reader.bool()
            case 7: try reader.entry(into: &secrets, or: "") { entry throws(DecodingFailure) in try entry.text() }
            case 8: try reader.entry(into: &volumeContext, or: "") { entry throws(DecodingFailure) in try entry.text() }
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, volumeID)
        writer.write(2, entries: publishContext) { $0.write(2, $1) }
        writer.write(3, stagingPath)
        writer.write(4, targetPath)
        if let _capability { writer.write(5, _capability) }
        writer.write(6, readonly)
        writer.write(7, entries: secrets) { $0.write(2, $1) }
        writer.write(8, entries: volumeContext) { $0.write(2, $1) }
    }
}

package struct DriverVolumeRequest: WireMessage {
    package static var messageName: String { "DriverVolumeRequest" }
    package var volumeID: String = ""
    package var path: String = ""
    package var stagingPath: String = ""
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: volumeID = try reader.text()
            case 2: path = try reader.text()
            case 3: stagingPath = try reader.text()
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, volumeID)
        writer.write(2, path)
        writer.write(3, stagingPath)
    }
}

package struct DriverExpandRequest: WireMessage {
    package static var messageName: String { "DriverExpandRequest" }
    package var volumeID: String = ""
    package var path: String = ""
    private var _requiredBytes: DriverNumber?
    package var hasRequiredBytes: Bool { _requiredBytes != nil }
    package var requiredBytes: DriverNumber { get { _requiredBytes ?? DriverNumber() } set { _requiredBytes = newValue } }
    package var stagingPath: String = ""
    private var _capability: DriverVolumeCapability?
    package var hasCapability: Bool { _capability != nil }
    package var capability: DriverVolumeCapability { get { _capability ?? DriverVolumeCapability() } set { _capability = newValue } }
    package var secrets: [String: String] = [:]
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: volumeID = try reader.text()
            case 2: path = try reader.text()
            case 3: _requiredBytes = try DriverNumber(within: &reader)
            case 4: stagingPath = try reader.text()
            case 5: _capability = try DriverVolumeCapability(within: &reader)
            case 6: try reader.entry(into: &secrets, or: "") { entry throws(DecodingFailure) in try entry.text() }
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, volumeID)
        writer.write(2, path)
        if let _requiredBytes { writer.write(3, _requiredBytes) }
        writer.write(4, stagingPath)
        if let _capability { writer.write(5, _capability) }
        writer.write(6, entries: secrets) { $0.write(2, $1) }
    }
}

package struct DriverVolumeStats: WireMessage {
    package struct Usage: WireMessage {
        package static var messageName: String { "Usage" }
        package var available: Int64 = 0
        package var total: Int64 = 0
        package var used: Int64 = 0
        package var unit: Int64 = 0
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: available = try reader.signed()
                case 2: total = try reader.signed()
                case 3: used = try reader.signed()
                case 4: unit = try reader.signed()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, available)
            writer.write(2, total)
            writer.write(3, used)
            writer.write(4, unit)
        }
    }
    package struct Condition: WireMessage {
        package static var messageName: String { "Condition" }
        package var abnormal: Bool = false
        package var text: String = ""
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: abnormal = try reader.bool()
                case 2: text = try reader.text()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, abnormal)
            writer.write(2, text)
        }
    }
    package static var messageName: String { "DriverVolumeStats" }
    package var usage: [Usage] = []
    private var _condition: Condition?
    package var hasCondition: Bool { _condition != nil }
    package var condition: Condition { get { _condition ?? Condition() } set { _condition = newValue } }
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: usage.append(try Usage(within: &reader))
            case 2: _condition = try Condition(within: &reader)
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in usage { writer.write(1, one) }
        if let _condition { writer.write(2, _condition) }
    }
}

package struct DriverRegisterRequest: WireMessage {
    package static var messageName: String { "DriverRegisterRequest" }
    package var version: String = ""
    package var endpoint: String = ""
    package var resourceName: String = ""
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: version = try reader.text()
            case 2: endpoint = try reader.text()
            case 3: resourceName = try reader.text()
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, version)
        writer.write(2, endpoint)
        writer.write(3, resourceName)
    }
}

package struct DriverOptions: WireMessage {
    package static var messageName: String { "DriverOptions" }
    package var preStart: Bool = false
    package var preferredAllocation: Bool = false
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: preStart = try reader.bool()
            case 2: preferredAllocation = try reader.bool()
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, preStart)
        writer.write(2, preferredAllocation)
    }
}

package struct DriverDeviceTopology: WireMessage {
    package static var messageName: String { "DriverDeviceTopology" }
    package var nodes: [DriverNumber] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: nodes.append(try DriverNumber(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in nodes { writer.write(1, one) }
    }
}

package struct DriverDeviceList: WireMessage {
    package struct Device: WireMessage {
        package static var messageName: String { "Device" }
        package var id: String = ""
        package var health: String = ""
        private var _topology: DriverDeviceTopology?
        package var hasTopology: Bool { _topology != nil }
        package var topology: DriverDeviceTopology { get { _topology ?? DriverDeviceTopology() } set { _topology = newValue } }
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: id = try reader.text()
                case 2: health = try reader.text()
                case 3: _topology = try DriverDeviceTopology(within: &reader)
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, id)
            writer.write(2, health)
            if let _topology { writer.write(3, _topology) }
        }
    }
    package static var messageName: String { "DriverDeviceList" }
    package var devices: [Device] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: devices.append(try Device(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in devices { writer.write(1, one) }
    }
}

package struct DriverPreferenceRequest: WireMessage {
    package struct Container: WireMessage {
        package static var messageName: String { "Container" }
        package var available: [String] = []
        package var required: [String] = []
        package var size: Int64 = 0
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: available.append(try reader.text())
                case 2: required.append(try reader.text())
                case 3: size = try reader.signed()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            for one in available { writer.writeElement(1, Bytes(one.utf8)) }
            for one in required { writer.writeElement(2, Bytes(one.utf8)) }
            writer.write(3, size)
        }
    }
    package static var messageName: String { "DriverPreferenceRequest" }
    package var containers: [Container] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: containers.append(try Container(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in containers { writer.write(1, one) }
    }
}

package struct DriverDeviceSets: WireMessage {
    package static var messageName: String { "DriverDeviceSets" }
    package var containers: [DriverNames] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: containers.append(try DriverNames(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in containers { writer.write(1, one) }
    }
}

package struct DriverAllocation: WireMessage {
    package struct Mount: WireMessage {
        package static var messageName: String { "Mount" }
        package var containerPath: String = ""
        package var hostPath: String = ""
        package var readOnly: Bool = false
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: containerPath = try reader.text()
                case 2: hostPath = try reader.text()
                case 3: readOnly = try reader.bool()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, containerPath)
            writer.write(2, hostPath)
            writer.write(3, readOnly)
        }
    }
    package struct Node: WireMessage {
        package static var messageName: String { "Node" }
        package var containerPath: String = ""
        package var hostPath: String = ""
        package var permissions: String = ""
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: containerPath = try reader.text()
                case 2: hostPath = try reader.text()
                case 3: permissions = try reader.text()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, containerPath)
            writer.write(2, hostPath)
            writer.write(3, permissions)
        }
    }
    package struct Container: WireMessage {
        package static var messageName: String { "Container" }
        package var environment: [String: String] = [:]
        package var mounts: [Mount] = []
        package var nodes: [Node] = []
        package var annotations: [String: String] = [:]
        package var cdiDevices: [DriverName] = []
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: try reader.entry(into: &environment, or: "") { entry throws(DecodingFailure) in try entry.text() }
                case 2: mounts.append(try Mount(within: &reader))
                case 3: nodes.append(try Node(within: &reader))
                case 4: try reader.entry(into: &annotations, or: "") { entry throws(DecodingFailure) in try entry.text() }
                case 5: cdiDevices.append(try DriverName(within: &reader))
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, entries: environment) { $0.write(2, $1) }
            for one in mounts { writer.write(2, one) }
            for one in nodes { writer.write(3, one) }
            writer.write(4, entries: annotations) { $0.write(2, $1) }
            for one in cdiDevices { writer.write(5, one) }
        }
    }
    package static var messageName: String { "DriverAllocation" }
    package var containers: [Container] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: containers.append(try Container(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in containers { writer.write(1, one) }
    }
}

package struct DriverClaims: WireMessage {
    package struct Claim: WireMessage {
        package static var messageName: String { "Claim" }
        package var namespace: String = ""
        package var uid: String = ""
        package var name: String = ""
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: namespace = try reader.text()
                case 2: uid = try reader.text()
                case 3: name = try reader.text()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, namespace)
            writer.write(2, uid)
            writer.write(3, name)
        }
    }
    package static var messageName: String { "DriverClaims" }
    package var claims: [Claim] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: claims.append(try Claim(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in claims { writer.write(1, one) }
    }
}

package struct DriverPreparedClaims: WireMessage {
    package struct Device: WireMessage {
        package static var messageName: String { "Device" }
        package var requests: [String] = []
        package var pool: String = ""
        package var name: String = ""
        package var cdiDevices: [String] = []
        package var shareID: String = ""
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: requests.append(try reader.text())
                case 2: pool = try reader.text()
                case 3: name = try reader.text()
                case 4: cdiDevices.append(try reader.text())
                case 5: shareID = try reader.text()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            for one in requests { writer.writeElement(1, Bytes(one.utf8)) }
            writer.write(2, pool)
            writer.write(3, name)
            for one in cdiDevices { writer.writeElement(4, Bytes(one.utf8)) }
            writer.write(5, shareID)
        }
    }
    package struct Claim: WireMessage {
        package static var messageName: String { "Claim" }
        package var devices: [Device] = []
        package var error: String = ""
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: devices.append(try Device(within: &reader))
                case 2: error = try reader.text()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            for one in devices { writer.write(1, one) }
            writer.write(2, error)
        }
    }
    package static var messageName: String { "DriverPreparedClaims" }
    package var claims: [String: Claim] = [:]
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: try reader.entry(into: &claims, or: Claim()) { entry throws(DecodingFailure) in try Claim(within: &entry) }
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, entries: claims) { $0.write(2, $1) }
    }
}

package struct DriverUnpreparedClaims: WireMessage {
    package static var messageName: String { "DriverUnpreparedClaims" }
    package var claims: [String: DriverName] = [:]
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: try reader.entry(into: &claims, or: DriverName()) { entry throws(DecodingFailure) in try DriverName(within: &entry) }
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, entries: claims) { $0.write(2, $1) }
    }
}

package struct DriverHealthList: WireMessage {
    package struct Identifier: WireMessage {
        package static var messageName: String { "Identifier" }
        package var pool: String = ""
        package var name: String = ""
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: pool = try reader.text()
                case 2: name = try reader.text()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, pool)
            writer.write(2, name)
        }
    }
    package struct Device: WireMessage {
        package static var messageName: String { "Device" }
        private var _id: Identifier?
        package var hasID: Bool { _id != nil }
        package var id: Identifier { get { _id ?? Identifier() } set { _id = newValue } }
        package var health: Int64 = 0
        package var timeoutSeconds: Int64 = 0
        package var text: String = ""
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: _id = try Identifier(within: &reader)
                case 2: health = try reader.signed()
                case 4: timeoutSeconds = try reader.signed()
                case 5: text = try reader.text()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            if let _id { writer.write(1, _id) }
            writer.write(2, health)
            writer.write(4, timeoutSeconds)
            writer.write(5, text)
        }
    }
    package static var messageName: String { "DriverHealthList" }
    package var devices: [Device] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: devices.append(try Device(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in devices { writer.write(1, one) }
    }
}

package struct DriverDevices: WireMessage {
    package static var messageName: String { "DriverDevices" }
    package var resource: String = ""
    package var ids: [String] = []
    private var _topology: DriverDeviceTopology?
    package var hasTopology: Bool { _topology != nil }
    package var topology: DriverDeviceTopology { get { _topology ?? DriverDeviceTopology() } set { _topology = newValue } }
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: resource = try reader.text()
            case 2: ids.append(try reader.text())
            case 3: _topology = try DriverDeviceTopology(within: &reader)
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, resource)
        for one in ids { writer.writeElement(2, Bytes(one.utf8)) }
        if let _topology { writer.write(3, _topology) }
    }
}

package struct DriverAllocatableDevices: WireMessage {
    package static var messageName: String { "DriverAllocatableDevices" }
    package var devices: [DriverDevices] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: devices.append(try DriverDevices(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in devices { writer.write(1, one) }
    }
}

package struct DriverPodResources: WireMessage {
    package struct ClaimedDevice: WireMessage {
        package static var messageName: String { "ClaimedDevice" }
        package var cdiDevices: [DriverName] = []
        package var driver: String = ""
        package var pool: String = ""
        package var name: String = ""
        package var shareID: String = ""
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: cdiDevices.append(try DriverName(within: &reader))
                case 2: driver = try reader.text()
                case 3: pool = try reader.text()
                case 4: name = try reader.text()
                case 5: shareID = try reader.text()
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            for one in cdiDevices { writer.write(1, one) }
            writer.write(2, driver)
            writer.write(3, pool)
            writer.write(4, name)
            writer.write(5, shareID)
        }
    }
    package struct Claim: WireMessage {
        package static var messageName: String { "Claim" }
        package var name: String = ""
        package var namespace: String = ""
        package var devices: [ClaimedDevice] = []
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 2: name = try reader.text()
                case 3: namespace = try reader.text()
                case 4: devices.append(try ClaimedDevice(within: &reader))
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(2, name)
            writer.write(3, namespace)
            for one in devices { writer.write(4, one) }
        }
    }
    package struct Container: WireMessage {
        package static var messageName: String { "Container" }
        package var name: String = ""
        package var devices: [DriverDevices] = []
        package var claims: [Claim] = []
        package init() {}
        package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: name = try reader.text()
                case 2: devices.append(try DriverDevices(within: &reader))
                case 5: claims.append(try Claim(within: &reader))
                default: try reader.skip()
                }
            }
        }
        package func encode(to writer: inout ProtobufWriter) {
            writer.write(1, name)
            for one in devices { writer.write(2, one) }
            for one in claims { writer.write(5, one) }
        }
    }
    package static var messageName: String { "DriverPodResources" }
    package var name: String = ""
    package var namespace: String = ""
    package var containers: [Container] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: name = try reader.text()
            case 2: namespace = try reader.text()
            case 3: containers.append(try Container(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        writer.write(1, name)
        writer.write(2, namespace)
        for one in containers { writer.write(3, one) }
    }
}

package struct DriverPodResourcesList: WireMessage {
    package static var messageName: String { "DriverPodResourcesList" }
    package var pods: [DriverPodResources] = []
    package init() {}
    package init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: pods.append(try DriverPodResources(within: &reader))
            default: try reader.skip()
            }
        }
    }
    package func encode(to writer: inout ProtobufWriter) {
        for one in pods { writer.write(1, one) }
    }
}
