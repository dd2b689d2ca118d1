import Store

extension KeyValueStore {
    /// Runs `body` with a lease that is renewed meanwhile, and revoked afterwards. Keys that are
    /// written with it are deleted then, or about so many seconds after this process has died.
    ///
    /// If the lease has ended or may have, `body` is cancelled, and this throws `leaseNotFound`.
    public func withSession<Value: Sendable>(
        seconds: Int = 10, _ body: @escaping @Sendable (Lease) async throws -> Value
    ) async throws -> Value {
        try await session(seconds: seconds, ifLost: .sessionLost, body)
    }

    func session<Value: Sendable>(
        seconds: Int, ifLost lost: EmbeddedStoreError,
        _ body: @escaping @Sendable (Lease) async throws -> Value
    ) async throws -> Value {
        guard seconds > 0 else {
            throw EmbeddedStoreError(.invalidArgument, "a session lasts at least one second")
        }
        let (store, sent): (StoreHandle, StoreClock.Instant) = (handle, clock.now)
        let granted: LeaseStatus = try await store.perform {
            try await $0.leaseGrant(id: 0, ttlSeconds: Int64(seconds))
        }
        let (lease, ttl) = (Lease(id: granted.id), Duration.seconds(granted.grantedTTLSeconds))
        let result: Result<Value, any Error> = await store.race(
            { try await body(lease) },
            whileHolding: { try await store.keepAlive(lease, ttl: ttl, since: sent) }, else: lost)
        // If this fails, the lease expires by itself.
        _ = try? await store.withTimeout(ttl).perform { try await $0.leaseRevoke(id: lease.id) }
        return try result.get()
    }
}

extension StoreHandle {
    /// Returns once the lease has ended or may have: its time counts from when the last
    /// acknowledged renewal was sent.
    fileprivate func keepAlive(
        _ lease: Lease, ttl: Duration, since start: StoreClock.Instant
    ) async throws {
        var renewed: StoreClock.Instant = start
        while true {
            try await clock.sleep(until: renewed.advanced(by: ttl / 3))
            let sent: StoreClock.Instant = clock.now
            let left: Duration = ttl - renewed.duration(to: sent)
            guard left > .zero else { return }
            let leaveServer: @Sendable () -> Void = await backend.departure()
            do throws(EmbeddedStoreError) {
                try await withTimeout(min(ttl / 3, left)).renew(lease)
                renewed = sent
            } catch {
                if error.code == .leaseNotFound { return }
                guard error.code == .unavailable else { throw error }
                // The connection would notice a server that hangs only after the lease has ended.
                leaveServer()
                await backend.pauseBeforeRetry()
            }
        }
    }

    /// Runs `body` for as long as `hold` runs. If that returns first, `body` is cancelled and
    /// awaited, and the result is `lost` whatever it returns, because it may have stopped halfway.
    func race<Value: Sendable>(
        _ body: @escaping @Sendable () async throws -> Value,
        whileHolding hold: @escaping @Sendable () async throws -> Void,
        else lost: EmbeddedStoreError
    ) async -> Result<Value, any Error> {
        await withTaskGroup(of: Result<Value, any Error>.self) { tasks in
            tasks.addTask {
                do { return .success(try await body()) } catch { return .failure(error) }
            }
            // The hold outlasts a cancellation by the caller, so that `body` can still clean up.
            let holding: Task<Void, any Error> = Task(executorPreference: backend.executor) {
                try await hold()
            }
            tasks.addTask { await holding.result.flatMap { .failure(lost) } }
            defer {
                tasks.cancelAll()
                holding.cancel()
            }
            return await tasks.next() ?? .failure(lost)
        }
    }
}
