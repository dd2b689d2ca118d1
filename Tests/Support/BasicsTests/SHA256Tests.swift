import Basics
import Testing

/// Stored names of long keys hold these hashes. The expected ones come from sha256sum and hashlib.
@Suite struct SHA256Tests {
    @Test func oneBlock() {
        let expected = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
        #expect(Bytes("abc".utf8).sha256.hex == expected)
    }

    @Test func everyLengthBelow600() {
        let hashes = (0..<600).flatMap { (0..<$0).map { UInt8($0 % 256) }.sha256 }
        let expected = "0de113e9fcf260738e8de63f29b6f11064e2dde9b7f6a29e749fd2c33ee383a7"
        #expect(hashes.sha256.hex == expected)
    }
}
