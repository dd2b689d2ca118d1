import Basics
import Documents

/// Values that kube-apiserver has stored, replayed for any number of objects.
///
/// The file holds a few histories, each of them all versions of one object from its creation on.
/// An object of the load steps through one history, with its own names, IDs and times in the slots.
/// After the last version it starts again with new ones, as a replaced pod of a StatefulSet does.
/// Objects start at different steps, so that the mix of updates is the same at all times.
///
/// tools/benchmarks/sustained_recording.py writes the file, as these protobuf messages:
///
///     File     1: repeated History
///     History  1: repeated Version
///     Version  1: value, 2: repeated Slot
///     Slot     1: offset, 2: length, 3: identity, 4: alphabet, 5: whether a workload shares it
struct RecordedValues: ObjectValues {
    /// Bytes that differ from object to object. Within an object, all slots with one identity get
    /// the same content, so an update changes only what the recorded update has changed.
    private struct Slot {
        var offset: Int = 0
        var length: Int = 0
        var identity: UInt64 = 0
        var alphabet: Bytes = []
        var isShared: Bool = false
    }

    private struct Version {
        var value: Bytes = []
        var slots: [Slot] = []
    }

    private static let objectsPerWorkload: Int = 3

    private let histories: [[Version]]

    init(file: Bytes) throws(DecodingFailure) {
        var reader = ProtobufReader(file, "recorded objects")
        var histories: [[Version]] = []
        while try reader.next() != nil {
            var history: ProtobufReader = try reader.message("History")
            var versions: [Version] = []
            while try history.next() != nil { versions.append(try Self.version(within: &history)) }
            guard !versions.isEmpty else { throw reader.failure("a history is empty") }
            histories.append(versions)
        }
        guard !histories.isEmpty else { throw reader.failure("there is no history") }
        self.histories = histories
    }

    func value(_ number: Int, version: UInt64) -> Bytes {
        let workload: Int = number / Self.objectsPerWorkload
        let history: [Version] = histories[workload % histories.count]
        let (life, step): (UInt64, UInt64) =
            (UInt64(number % history.count) &+ version &- 1)
            .quotientAndRemainder(dividingBy: UInt64(history.count))
        let recorded: Version = history[Int(step)]
        var value: Bytes = recorded.value
        var bytes: MutableSpan<UInt8> = value.mutableSpan
        for slot in recorded.slots {
            let owner: UInt64 = slot.isShared ? UInt64(workload) : UInt64(number) ^ (life << 32)
            var random = SeededRandom(owner, slot.identity)
            let alphabet: Span<UInt8> = slot.alphabet.span
            var bits: UInt64 = 0
            // The generator shares the cores with the store, so one number picks eight letters.
            for place in 0..<slot.length {
                bits = place % 8 == 0 ? random.next() : bits >> 8
                bytes[slot.offset + place] = alphabet[(Int(bits & 0xff) * alphabet.count) >> 8]
            }
        }
        return value
    }

    private static func version(
        within history: inout ProtobufReader
    ) throws(DecodingFailure) -> Version {
        var reader: ProtobufReader = try history.message("Version")
        var version = Version()
        while let field: Int = try reader.next() {
            switch field {
            case 1: version.value = try reader.bytes()
            case 2: version.slots.append(try slot(within: &reader))
            default: try reader.skip()
            }
        }
        for slot in version.slots
        where slot.alphabet.isEmpty || slot.length > version.value.count - slot.offset {
            throw reader.failure("the slot at \(slot.offset) has no alphabet or is too long")
        }
        return version
    }

    private static func slot(within version: inout ProtobufReader) throws(DecodingFailure) -> Slot {
        var reader: ProtobufReader = try version.message("Slot")
        var slot = Slot()
        while let field: Int = try reader.next() {
            switch field {
            case 1: slot.offset = Int(clamping: try reader.unsigned())
            case 2: slot.length = Int(clamping: try reader.unsigned())
            case 3: slot.identity = try reader.unsigned()
            case 4: slot.alphabet = try reader.bytes()
            case 5: slot.isShared = try reader.bool()
            default: try reader.skip()
            }
        }
        return slot
    }
}
