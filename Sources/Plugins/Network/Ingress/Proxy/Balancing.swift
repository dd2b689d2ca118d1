import IngressRoutes

extension Backend {
    /// The index of the next endpoint in round-robin order. There must be one.
    func nextTurn() -> Int {
        Int(turn.advance(by: 1) { .random(in: 0..<1 << 32) } % UInt64(list.endpoints.count))
    }
}

extension GatewayRule {
    /// A point in the range of `UInt64`. Steps of the golden ratio spread any few of them evenly.
    func draw() -> UInt64 {
        guard compiled.targets.count > 1 else { return 0 }
        return turn.advance(by: 0x9e37_79b9_7f4a_7c15) { .random(in: 0 ... .max) }
    }

    /// The backend for a new connection or flow; nil if its share has no valid one.
    func drawBackend() -> Int? { target(at: draw()).flatMap { compiled.targets[$0].backend.id } }
}
