import Basics
import CRIClient
import Documents
import DriverClient
import Testing

struct WireMessageTests {
    /// As protoc encodes `config`.
    private let encoded: Bytes = [
        0x0a, 0x0a, 0x0a, 0x02, 0xc3, 0xa9, 0x10, 0xff, 0xff, 0xff, 0xff, 0x0f, 0x12, 0x00, 0x1a,
        0x00, 0x1a, 0x02, 0x73, 0x68, 0x4a, 0x06, 0x0a, 0x01, 0x61, 0x12, 0x01, 0x62, 0x4a, 0x06,
        0x0a, 0x01, 0x63, 0x12, 0x01, 0x64, 0x7a, 0x24, 0x0a, 0x0b, 0x28, 0x9b, 0xf8, 0xff, 0xff,
        0xff, 0xff, 0xff, 0xff, 0xff, 0x01, 0x12, 0x15, 0x2a, 0x00, 0x42, 0x0d, 0x00, 0xac, 0x02,
        0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01, 0x7a, 0x02, 0x08, 0x02,
    ]

    private var config: CRIContainerConfig {
        CRIContainerConfig.with {
            $0.metadata.name = "é"
            $0.metadata.attempt = .max
            $0.image = CRIImageSpec()
            $0.command = ["", "sh"]
            $0.labels = ["a": "b", "c": "d"]
            $0.linux.resources.oomScoreAdj = -997
            $0.linux.securityContext.runAsUser.value = 0
            $0.linux.securityContext.supplementalGroups = [0, 300, -1]
            $0.linux.securityContext.seccomp.profileType = .localhost
        }
    }

    @Test func `A message has the bytes that protoc gives it`() throws {
        #expect(config.protobufBytes == encoded)
        #expect(try CRIContainerConfig(protobuf: encoded) == config)
        #expect(config.linux.securityContext.hasRunAsUser)
        #expect(!config.linux.securityContext.hasRunAsGroup)
    }

    @Test func `Unknown fields and values pass, and a cut message does not`() throws {
        let status = try CRIContainerStatus(
            protobuf: [0x18, 9, 0x20, 1, 0x38] + Bytes(repeating: 0xff, count: 9) + [1, 0x62, 0])
        #expect(status.state.rawValue == 9)
        #expect(status.exitCode == -1)
        #expect(status.labels == ["": ""])
        #expect(throws: DecodingFailure.self) {
            try CRIContainerConfig(protobuf: Bytes(encoded.dropLast()))
        }
    }

    @Test func `A map keeps its empty messages`() throws {
        let claims = DriverUnpreparedClaims.with { $0.claims = ["uid": DriverName()] }
        #expect(try DriverUnpreparedClaims(protobuf: claims.protobufBytes) == claims)
    }
}
