import Basics
import Documents
import DriverClient
import Kinds
import Objects
import WireMessages

/// One driver's part of a ResourceClaim that is prepared for a pod, or may be.
struct PreparedClaim: LedgerEntry {
    let driver: String
    let namespace: String
    let name: String
    let uid: String
    /// The allocated devices that no other claim may have, as `DRIVER/POOL/DEVICE`.
    let devices: [String]
    var answer: DriverPreparedClaims.Claim = DriverPreparedClaims.Claim()
    /// Empty until the driver has answered.
    var bootID: String = ""

    init(_ claim: Object, driver: String) {
        (self.driver, namespace, name, uid) = (driver, claim.namespace, claim.name, claim.uid)
        devices = DeviceClaims.results(of: claim).filter {
            $0.string("driver") == driver && $0["shareID"] == nil && $0["adminAccess"] != true
        }.map(DeviceClaims.device)
    }

    init(_ json: JSON) {
        (driver, namespace) = (json.string("driver"), json.string("namespace"))
        (name, uid, devices) = (json.string("name"), json.string("uid"), json.stringList("devices"))
        let bytes: Bytes = (try? Base64.decode(json.string("answer")).get()) ?? []
        answer = (try? DriverPreparedClaims.Claim(protobuf: bytes)) ?? answer
        bootID = json.string("boot")
    }

    var json: JSON {
        let bytes: Bytes = answer.protobufBytes
        var json: JSON = ["driver": .string(driver), "namespace": .string(namespace)]
        (json["name"], json["uid"]) = (.string(name), .string(uid))
        json["devices"] = JSON(strings: devices)
        json["answer"] = .string(Base64.encode(bytes))
        json["boot"] = .string(bootID)
        return json
    }

    var key: String { "\(uid) \(driver)" }

    var request: DriverClaims {
        var claim = DriverClaims.Claim()
        (claim.namespace, claim.uid, claim.name) = (namespace, uid, name)
        return DriverClaims.with { $0.claims = [claim] }
    }

    /// With only the devices that serve one of the requests. The empty name stands for all.
    func narrowed(to requests: [String]) -> PreparedClaim {
        var own: PreparedClaim = self
        own.answer.devices.removeAll { device in
            let served: [String] = device.requests.map { String($0.prefix { $0 != "/" }) }
            return !served.isEmpty && !requests.contains { $0.isEmpty || served.contains($0) }
        }
        return own
    }

    /// Whether the other is an earlier allocation of this claim or of one of its devices.
    func conflicts(with other: PreparedClaim) -> Bool {
        other.key == key
            ? other.devices != devices : other.devices.contains(where: devices.contains)
    }
}
