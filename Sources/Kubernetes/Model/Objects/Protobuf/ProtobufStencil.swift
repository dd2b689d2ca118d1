import Basics

/// The protobuf of one list item, and where each JSON value of its text went. An item that differs
/// from it in a few values is encoded by transcoding only those and copying the rest.
public struct ProtobufStencil: Sendable {
    /// A field that states its length, which changes with what it holds.
    struct Frame: Sendable {
        let content: Range<Int>
        /// -1 for the item itself.
        let parent: Int
    }

    /// A JSON value and the protobuf that it became.
    struct Spot: Sendable {
        let text: Range<Int>
        var protobuf: Range<Int>
        let frame: Int
        /// Nil for JSON that protobuf carries as text.
        let field: TranscodingPlan.Field?
    }

    private let bytes: Bytes
    private let frames: [Frame]
    /// In the order of the text.
    private let spots: [Spot]

    init?(_ text: Bytes, message: Int, number: Int) {
        var bytes: Bytes = []
        guard ProtobufTranscoder.append(text, message: message, number: number, to: &bytes),
            let found = StencilTracer.trace(text, in: bytes, message: message)
        else { return nil }
        self.bytes = bytes
        (frames, spots) = found
    }

    /// What encodes the items that have other values in these parts of the stencil's text, each
    /// of which must be a whole JSON value. Nil if that takes transcoding their whole text.
    public func patch(replacing values: [Range<Int>]) -> ProtobufPatch? {
        var found: [(value: Int, spot: Spot)] = []
        for (index, value) in values.enumerated() {
            guard let spot: Spot = spot(value) else { return nil }
            found.append((index, spot))
        }
        found.sort { $0.spot.protobuf.lowerBound < $1.spot.protobuf.lowerBound }
        var cuts: [ProtobufPatch.Cut] = []
        var lengths: [Int: ProtobufPatch.Length] = [:]
        for (value, spot) in found {
            guard spot.protobuf.lowerBound >= cuts.last?.old.upperBound ?? 0 else { return nil }
            var index: Int = spot.frame
            while index >= 0 {
                lengths[index] = ProtobufPatch.Length(
                    content: frames[index].content,
                    cuts: (lengths[index]?.cuts.lowerBound ?? cuts.count)..<cuts.count + 1)
                index = frames[index].parent
            }
            cuts.append(ProtobufPatch.Cut(value: value, old: spot.protobuf, field: spot.field))
        }
        return ProtobufPatch(bytes: bytes, cuts: cuts, lengths: Array(lengths.values))
    }

    private func spot(_ value: Range<Int>) -> Spot? {
        var (low, high): (Int, Int) = (0, spots.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if spots[middle].text.lowerBound <= value.lowerBound {
                low = middle + 1
            } else {
                high = middle
            }
        }
        guard low > 0, !value.isEmpty else { return nil }
        var spot: Spot = spots[low - 1]
        guard case .none = spot.field else { return spot.text == value ? spot : nil }
        guard value.upperBound <= spot.text.upperBound else { return nil }
        let shift: Int = spot.protobuf.lowerBound - spot.text.lowerBound
        spot.protobuf = value.lowerBound + shift..<value.upperBound + shift
        return spot
    }
}
