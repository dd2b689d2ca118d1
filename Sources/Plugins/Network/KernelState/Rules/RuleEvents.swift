import Basics
import HostState

/// Feeds a `RuleLedger` with the kernel's events.
///
/// It listens only from its first use on, because a listener makes every transaction cost more.
final class RuleEvents: Sendable {
    private struct State {
        var listener: NetlinkListener?
        var ledger: RuleLedger = RuleLedger(generation: 0)
        /// Of the transaction whose last event has not come yet.
        var tables: Set<TableName> = []
        var handler: @Sendable () -> Void = {}
    }

    /// NFNLGRP_NFTABLES
    private static let group: Int = 7

    private let state: Locked<State> = Locked(State())

    /// It is called whenever another program may have changed a table.
    func setHandler(_ handler: @escaping @Sendable () -> Void) {
        state.withLock { $0.handler = handler }
    }

    /// Takes account of every transaction that has ended before the call.
    func version(of table: TableName) -> Int { withLedger { $0.version(of: table) } }

    /// `body` makes one transaction on each of the tables, or throws.
    func write(_ tables: [TableName], _ body: () async throws -> Void) async throws(KernelError) {
        withLedger { $0.beginWrite(tables) }
        var failure: KernelError?
        do { try await body() } catch { failure = KernelError("\(error)") }
        withLedger { [failure] in $0.endWrite(tables, succeeded: failure == nil) }
        if let failure { throw failure }
    }

    private func withLedger<Value: Sendable>(_ body: (inout RuleLedger) -> Value) -> Value {
        state.withLock { state in
            let before: Int = state.ledger.foreignChanges
            read(&state)
            state.ledger.settle(now: .now(), current: NftMessage.currentGeneration)
            let value: Value = body(&state.ledger)
            state.ledger.settle(now: .now(), current: NftMessage.currentGeneration)
            if state.ledger.foreignChanges != before { state.handler() }
            return value
        }
    }

    private func read(_ state: inout State) {
        guard let socket = state.listener?.socket else {
            state.listener = try? NetlinkListener(.netfilter, groups: [Self.group]) {
                [weak self] _ in self?.withLedger { _ in }
            }
            if let current = NftMessage.currentGeneration(), current != state.ledger.generation {
                state.ledger.recordLoss(now: .now())
            }
            return
        }
        let isComplete: Bool = socket.drain { type, body in
            let attributes = Attributes(body.dropFirst(4))
            if type == NftMessage.generation.new {
                state.ledger.record(
                    transaction: UInt32(truncatingIfNeeded: attributes.bigEndian(1) ?? 0),
                    on: exchange(&state.tables, with: []))
            } else if let family = TableName.Family(rawValue: body.first ?? 0),
                let name = attributes.text(1)
            {
                state.tables.insert(TableName(family: family, name))
            }
        }
        if !isComplete {
            state.tables = []
            state.ledger.recordLoss(now: .now())
        }
    }
}
