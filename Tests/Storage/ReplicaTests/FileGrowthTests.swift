import Replica
import Testing

@Test func `Each piece of a growing file is named once`() {
    let piece = FileGrowth.pieceBytes
    var growth = FileGrowth()
    #expect(growth.pieces(fileBytes: 10 * piece).isEmpty)
    #expect(growth.pieces(fileBytes: 11 * piece - 1).isEmpty)
    #expect(
        growth.pieces(fileBytes: 12 * piece + 5) == [
            10 * piece..<11 * piece, 11 * piece..<12 * piece,
        ])
    #expect(growth.pieces(fileBytes: 12 * piece + 5).isEmpty)
    #expect(growth.pieces(fileBytes: 100).isEmpty)
    #expect(growth.pieces(fileBytes: piece + 100) == [100..<piece + 100])
}
