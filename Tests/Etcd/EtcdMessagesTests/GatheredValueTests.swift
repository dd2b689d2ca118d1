import Basics
import Documents
import EtcdMessages
import Store
import Testing

@Suite struct GatheredValueTests {
    private func update(_ random: inout SeededRandom) -> TransactionRequest {
        let key = Bytes(repeating: 107, count: 1 + random.below(40))
        let value = (0...random.below(300)).map { _ in UInt8(random.below(20)) }
        let compare = Compare(.key(key), .equal, .modRevision(Int64(random.below(1000))))
        var request = TransactionRequest(
            compares: Array(repeating: compare, count: random.below(3)),
            success: [.put(PutRequest(key: key, value: value))],
            failure: [.range(RangeRequest(.key(key)))])
        switch random.below(8) {
        case 0: request.success = [.put(PutRequest(key: key, value: value, lease: 5))]
        case 1: request.success.insert(.range(RangeRequest(.key(key))), at: 0)
        case 2: request.success.append(.put(PutRequest(key: [1], value: value)))
        case 3: request.failure = []
        default: break
        }
        return request
    }

    @Test(arguments: UInt64(0)..<8)
    func `A message without its value decodes as the whole one, damaged or not`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var (taken, refused) = (0, 0)
        for _ in 0..<500 {
            var message = update(&random).protobufBytes
            for _ in 0..<random.below(3) {
                let place = random.below(min(message.count, [100, 1000][random.below(2)]))
                message[place] = [0, 0x0a, 0x12, 0xff, UInt8(random.below(256))][random.below(5)]
            }
            if random.chance(1, in: 8) { message.removeLast(random.below(message.count)) }
            let head = Bytes(message.prefix(random.below(400)))
            guard
                let place = TransactionRequest.placeOfValue(head: head, messageBytes: message.count)
            else { continue }
            let whole = Result { try TransactionRequest(protobuf: message) }
            let value = Bytes(message[place])
            message.removeSubrange(place)
            let gathered = Result { try TransactionRequest(protobuf: message, without: value) }
            #expect("\(gathered)" == "\(whole)")
            taken += 1
            if case .failure = whole { refused += 1 }
        }
        #expect(taken > 100 && refused > 0)
    }
}
