import AgentCore
import Documents
import DriverClient

/// A prepared claim in the driver's terms.
extension PreparedClaim {
    var answer: DriverPreparedClaims.Claim {
        get {
            (try? DriverPreparedClaims.Claim(protobuf: encodedAnswer))
                ?? DriverPreparedClaims.Claim()
        }
        set { encodedAnswer = newValue.protobufBytes }
    }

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
}
