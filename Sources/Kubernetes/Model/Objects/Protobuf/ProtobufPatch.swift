public import Basics

/// Encodes the list items that differ from a `ProtobufStencil` in one set of values.
public final class ProtobufPatch: Sendable {
    /// A part of the stencil's protobuf that a new value replaces.
    struct Cut: Sendable {
        /// The value's position among those that the patch was made for.
        let value: Int
        let old: Range<Int>
        /// Nil if the value's text is copied.
        let field: TranscodingPlan.Field?
    }

    /// A length that has to be corrected. It stands right before `content`, which holds `cuts`.
    struct Length: Sendable {
        let content: Range<Int>
        let cuts: Range<Int>
    }

    private let bytes: Bytes
    /// In the order of `bytes`.
    private let cuts: [Cut]
    private let lengths: [Length]

    init(bytes: Bytes, cuts: [Cut], lengths: [Length]) {
        self.bytes = bytes
        self.cuts = cuts
        self.lengths = lengths
    }

    /// Appends the item with new values. They are at the `places` of `texts`, in the order given
    /// to `patch(replacing:)`, and a comma follows each. Returns false, and adds nothing, for null,
    /// for irregular text, and if a length needs more or fewer bytes than in the stencil.
    public func append(_ texts: Bytes, at places: [Range<Int>], to out: inout Bytes) -> Bool {
        precondition(places.count == cuts.count, "a value for each cut")
        let capacity: Int = bytes.count + 3 * texts.count + 256
        return ProtobufTranscoder.run(over: texts, capacity: capacity, to: &out) { run in
            unsafe withUnsafeTemporaryAllocation(of: Int.self, capacity: cuts.count + 1) { shifts in
                // How far the bytes before each cut have moved, and at the end those after all.
                unsafe shifts.initialize(repeating: 0)
                var copied: Int = 0
                for index in cuts.indices {
                    let cut: Cut = cuts[index]
                    run.copy(bytes, copied..<cut.old.lowerBound)
                    Self.write(cut.field, places[cut.value], &run)
                    copied = cut.old.upperBound
                    unsafe shifts[index + 1] = run.count - copied
                }
                run.copy(bytes, copied..<bytes.count)
                for length in lengths {
                    let before: Int = unsafe shifts[length.cuts.lowerBound]
                    let growth: Int = unsafe shifts[length.cuts.upperBound] - before
                    guard growth != 0 else { continue }
                    run.correct(
                        length: length.content.count, by: growth,
                        endingAt: length.content.lowerBound + before)
                }
            }
        }
    }

    private static func write(
        _ field: TranscodingPlan.Field?, _ place: Range<Int>, _ run: inout ProtobufTranscoder
    ) {
        guard !run.cursor.hasFailed else { return }
        run.cursor.position = place.lowerBound
        // What null becomes depends on where it stands.
        guard run.cursor.next != UInt8(ascii: "n") else { return run.cursor.fail() }
        if let field {
            run.member(field)
        } else {
            run.cursor.skipValue()
            unsafe run.copy(run.cursor.text(from: place.lowerBound))
        }
        if run.cursor.position != place.upperBound { run.cursor.fail() }
    }
}
