/// What the answers to the ranges of one request may still hold in memory, together.
struct AnswerRoom {
    var wholeBytes = RangeAnswer.wholeBytesMax
    var sortedBytes = RangeAnswer.sortedBytesMax
}
