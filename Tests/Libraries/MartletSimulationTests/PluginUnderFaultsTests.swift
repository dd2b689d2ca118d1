import Glibc
import MartletSimulation
import Testing

private let orders = KeyPrefix<Int, Int>("orders/")
private let invoices = KeyPrefix<Int, Int>("invoices/")
private let issued = TypedKey<Int>("issued")

/// Gives each order an invoice with the next number, and removes the invoices of deleted orders.
private struct Billing: KeyReconciler {
    let watched = [orders.keys, invoices.keys, issued.keys]

    func subjects(of change: Revision.Change) -> [Int] {
        Int(idBytes: Array(change.keyBytes.drop { $0 != UInt8(ascii: "/") }.dropFirst())).map {
            [$0]
        } ?? []
    }

    func reconcile(_ id: Int, _ decision: inout Decision) throws {
        guard try decision.get(orders[id]) != nil else { return decision.delete(invoices[id]) }
        guard try decision.get(invoices[id]) == nil else { return }
        let number = try (decision.get(issued) ?? 0) + 1
        try decision.put(issued, number)
        try decision.put(invoices[id], number)
    }
}

@Suite(.timeLimit(.minutes(30))) struct PluginUnderFaultsTests {
    @Test(arguments: [nil, 3]) func `A plugin issues no number twice, and misses no order`(
        kept: Int?
    ) async throws {
        let seeds: UInt64 = unsafe getenv("MARTLET_TEST_LONG") == nil ? 20 : 300
        try await StoreSimulation(seeds: 1...seeds, faultTime: .seconds(8), keptRevisions: kept).run
        { world in
            world.workload("billing", copies: 2) { try await $0.run(Billing(), name: "billing") }
            world.workload("shop") { store in
                let step = TypedKey<Int>("step")
                while case let next = try await store.get(step) ?? 0, next < 15 {
                    try await store.transaction { work in
                        guard try await work.get(step) ?? 0 == next else { return }
                        try work.put(step, next + 1)
                        if next % 3 == 2 {
                            work.delete(orders[next - 1])
                        } else {
                            try work.put(orders[next], 1)
                        }
                    }
                    try await store.clock.sleep(for: .milliseconds(100 * (next % 5)))
                }
            }
            world.invariant("numbers are unique") { state in
                let numbers = try state.range(invoices).map(\.value)
                return Set(numbers).count == numbers.count
            }
            world.eventually("exactly the orders have invoices") { state in
                try state.range(invoices).map(\.id) == [0, 3, 6, 9, 12]
                    && state.range(orders).map(\.id) == [0, 3, 6, 9, 12]
            }
        }
    }
}
