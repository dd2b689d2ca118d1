package import Basics
package import Documents
import Kinds
package import Objects

/// One driver's part of a ResourceClaim that is prepared for a pod, or may be.
package struct PreparedClaim: LedgerEntry {
    package let driver: String
    package let namespace: String
    package let name: String
    package let uid: String
    /// The allocated devices that no other claim may have, as `DRIVER/POOL/DEVICE`.
    let devices: [String]
    /// The prepared devices, as the driver's protobuf message.
    package var encodedAnswer: Bytes = []
    /// Empty until the driver has answered.
    package var bootID: String = ""

    package init(_ claim: Object, driver: String) {
        (self.driver, namespace, name, uid) = (driver, claim.namespace, claim.name, claim.uid)
        devices = DeviceClaims.results(of: claim).filter {
            $0.string("driver") == driver && $0["shareID"] == nil && $0["adminAccess"] != true
        }.map(DeviceClaims.device)
    }

    package init(_ json: JSON) {
        (driver, namespace) = (json.string("driver"), json.string("namespace"))
        (name, uid, devices) = (json.string("name"), json.string("uid"), json.stringList("devices"))
        encodedAnswer = (try? Base64.decode(json.string("answer")).get()) ?? []
        bootID = json.string("boot")
    }

    package var json: JSON {
        var json: JSON = ["driver": .string(driver), "namespace": .string(namespace)]
        (json["name"], json["uid"]) = (.string(name), .string(uid))
        json["devices"] = JSON(strings: devices)
        json["answer"] = .string(Base64.encode(encodedAnswer))
        json["boot"] = .string(bootID)
        return json
    }

    package var key: String { "\(uid) \(driver)" }

    /// Whether the other is an earlier allocation of this claim or of one of its devices.
    func conflicts(with other: PreparedClaim) -> Bool {
        other.key == key
            ? other.devices != devices : other.devices.contains(where: devices.contains)
    }
}
