import Basics

/// The source of the Kubernetes load's values. An object's first version is 1.
protocol ObjectValues {
    func value(_ number: Int, version: UInt64) -> Bytes
    /// Whether a field that the store has sent holds that version of that object.
    func isValue(
        _ field: WireFields.Field, of fields: WireFields, number: Int, version: UInt64
    ) -> Bool
}

extension ObjectValues {
    func isValue(
        _ field: WireFields.Field, of fields: WireFields, number: Int, version: UInt64
    ) -> Bool {
        version > 0 && fields.holds(value(number, version: version), in: field)
    }
}

extension SeededRandom {
    /// A generator whose numbers depend on both of these.
    init(_ first: UInt64, _ second: UInt64) {
        var mixer = SeededRandom(seed: first)
        mixer = SeededRandom(seed: mixer.next() ^ second)
        self.init(seed: mixer.next())
    }
}
