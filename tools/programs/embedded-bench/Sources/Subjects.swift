import Foundation
import GRDB
import MartletStore

/// A store that is measured. Each write is synced before it returns.
protocol Subject: Sendable {
    func put(_ keys: [String], _ value: [UInt8]) async throws

    /// Returns the number of bytes in the key's value.
    func get(_ key: String) async throws -> Int

    /// Returns the number of bytes in the values of so many keys from this one on.
    func scan(from key: String, limit: Int) async throws -> Int
}

struct Martlet: Subject {
    let store: EmbeddedStore

    func put(_ keys: [String], _ value: [UInt8]) async throws {
        _ = try await store.transaction(then: keys.map { .put($0, value) })
    }

    func get(_ key: String) async throws -> Int { try await store.get(key)?.value.count ?? 0 }

    func scan(from key: String, limit: Int) async throws -> Int {
        try await store.range(.from(key), limit: limit).entries.reduce(0) { $0 + $1.value.count }
    }
}

struct SQLite: Subject {
    private let pool: DatabasePool

    init(path: String) throws {
        pool = try DatabasePool(path: path)
        try pool.writeWithoutTransaction {
            // A pool has a write-ahead log, which by default is not synced at each commit.
            try $0.execute(sql: "PRAGMA synchronous = FULL")
            try $0.execute(sql: "CREATE TABLE kv (key TEXT PRIMARY KEY, value BLOB) WITHOUT ROWID")
        }
    }

    func put(_ keys: [String], _ value: [UInt8]) async throws {
        try await pool.write {
            let put: Statement = try $0.cachedStatement(sql: "REPLACE INTO kv VALUES (?, ?)")
            for key in keys { try put.execute(arguments: [key, Data(value)]) }
        }
    }

    func get(_ key: String) async throws -> Int {
        try await pool.read {
            let get: Statement = try $0.cachedStatement(sql: "SELECT value FROM kv WHERE key = ?")
            return try Data.fetchOne(get, arguments: [key])?.count ?? 0
        }
    }

    func scan(from key: String, limit: Int) async throws -> Int {
        try await pool.read {
            let scan: Statement = try $0.cachedStatement(
                sql: "SELECT key, value FROM kv WHERE key >= ? ORDER BY key LIMIT ?")
            return try Row.fetchAll(scan, arguments: [key, limit]).reduce(0) {
                $0 + ($1["value"] as Data).count
            }
        }
    }
}
