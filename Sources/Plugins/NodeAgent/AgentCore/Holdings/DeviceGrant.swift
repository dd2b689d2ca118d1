package import Basics
package import Documents

/// The devices of one resource that one container has.
package struct DeviceGrant: LedgerEntry {
    package let container: String
    package let resource: String
    package let ids: [String]
    /// What the plugin adds to the container, as its protobuf message.
    package var encodedAnswer: Bytes = []
    package var needsPreStart: Bool = false
    package var bootID: String = ""

    package init(container: String, resource: String, ids: [String]) {
        (self.container, self.resource, self.ids) = (container, resource, ids)
    }

    package init(_ json: JSON) {
        self.init(
            container: json.string("container"), resource: json.string("resource"),
            ids: json.stringList("ids"))
        encodedAnswer = (try? Base64.decode(json.string("answer")).get()) ?? []
        (needsPreStart, bootID) = (json["preStart"] == true, json.string("boot"))
    }

    package var json: JSON {
        var json: JSON = ["container": .string(container), "resource": .string(resource)]
        json["ids"] = JSON(strings: ids)
        json["answer"] = .string(Base64.encode(encodedAnswer))
        json["preStart"] = .bool(needsPreStart)
        json["boot"] = .string(bootID)
        return json
    }

    static func key(container: String, resource: String) -> String { "\(container) \(resource)" }
}

/// What a registered device plugin offers.
package struct DeviceOffer: Sendable {
    /// The ids of its healthy devices.
    let healthy: Set<String>
    /// Whether it wants to be asked which devices a container should get.
    let hasPreference: Bool
    let needsPreStart: Bool

    package init(healthy: Set<String>, hasPreference: Bool = false, needsPreStart: Bool = false) {
        self.healthy = healthy
        self.hasPreference = hasPreference
        self.needsPreStart = needsPreStart
    }
}
