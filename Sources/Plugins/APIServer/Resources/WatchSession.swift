import Basics
import Documents
import HTTP
import ObjectCache
import Objects
import Store

/// Writes the events of one watch to its client, several in each write.
struct WatchSession {
    private static let flushBytes: Int = 64 << 10

    let selection: Selection
    var kind: ResourceKind { selection.kind }
    let representation: Representation
    let writer: HTTPResponseWriter
    /// A table's columns go out with the first event only.
    private var hasSentHeaders: Bool = false
    private var out: Bytes = []

    init(selection: Selection, representation: Representation, writer: HTTPResponseWriter) {
        self.selection = selection
        self.representation = representation
        self.writer = writer
    }

    func start() {
        writer.start(
            status: 200,
            headers: [
                "content-type": representation.watchContentType,
                "cache-control": "no-cache, private",
            ])
    }

    /// An object that leaves the selection is shown as it last was, at the event's revision.
    mutating func send(_ event: CacheEvent) async throws {
        if kind.custom != nil { return try await sendCustom(event) }
        guard let object: CachedObject = event.new ?? event.old else { return }
        let change: Int = event.new == nil ? 0 : event.old == nil ? 1 : 2
        let type: String = change == 0 ? "DELETED" : change == 1 ? "ADDED" : "MODIFIED"
        func shown() -> KeyValue {
            var keyValue: KeyValue = object.keyValue
            keyValue.modRevision = event.revision
            return keyValue
        }
        let shared: Bytes? = sharedForm.flatMap { form in
            try? event.encodings?.bytes(form: 3 * form + change) {
                var bytes: Bytes = []
                let item = try StoredItem(kind: kind, keyValue: shown())
                try representation.appendEvent(type, item, to: &bytes, withHeaders: false)
                return bytes
            }
        }
        guard let shared else { return try await send(type, shown()) }
        if out.isEmpty { out = shared } else { out += shared }
        if out.count >= Self.flushBytes { try await flush() }
    }

    /// The same number for all watches that encode an event alike. Nil for a table, whose first
    /// event differs.
    private var sharedForm: Int? {
        guard representation.form != .table, let index: Int = kind.builtInIndex else { return nil }
        let shape: Int =
            representation.form == .full ? 0 : representation.metaVersion == "v1" ? 1 : 2
        return 6 * index + 2 * shape + (representation.media == .protobuf ? 1 : 0)
    }

    mutating func sendInitial(_ keyValues: [KeyValue]) async throws {
        let shown: [KeyValue] = kind.custom == nil ? keyValues : try await presented(keyValues)
        for keyValue in shown { try await send("ADDED", keyValue) }
    }

    private mutating func sendCustom(_ event: CacheEvent) async throws {
        var (old, new): (KeyValue?, KeyValue?) = (event.old?.keyValue, event.new?.keyValue)
        if let stored: KeyValue = new { new = try await presented([stored]).first }
        if let stored: KeyValue = old, new == nil || selection.customFields != nil {
            old = try await presented([stored]).first
        }
        guard var keyValue: KeyValue = new ?? old else { return }
        keyValue.modRevision = event.revision
        try await send(new == nil ? "DELETED" : old == nil ? "ADDED" : "MODIFIED", keyValue)
    }

    /// A failed conversion ends the watch, so that the client does not miss the event.
    private mutating func presented(_ keyValues: [KeyValue]) async throws -> [KeyValue] {
        do throws(APIError) {
            var items: [StoredItem] = []
            for keyValue in keyValues {
                items.append(try StoredItem(kind: kind, keyValue: keyValue))
            }
            return try await selection.presented(items).map {
                KeyValue(
                    key: [], value: $0.stored.value, createRevision: 0, modRevision: $0.revision,
                    version: 0)
            }
        } catch {
            try await sendError(error)
            throw error
        }
    }

    private mutating func send(_ type: String, _ keyValue: KeyValue) async throws {
        let start: Int = out.count
        do throws(APIError) {
            try representation.appendEvent(
                type, try StoredItem(kind: kind, keyValue: keyValue), to: &out,
                withHeaders: !hasSentHeaders)
            hasSentHeaders = true
        } catch {
            out.removeSubrange(start...)
            try representation.appendEvent("ERROR", json: error.status, to: &out)
        }
        if out.count >= Self.flushBytes { try await flush() }
    }

    mutating func sendError(_ error: APIError) async throws {
        try representation.appendEvent("ERROR", json: error.status, to: &out)
        try await flush()
    }

    mutating func sendBookmark(_ revision: Int64, endsInitial: Bool) async throws {
        var metadata: JSON = ["resourceVersion": .string(String(revision))]
        if endsInitial { metadata["annotations"] = ["k8s.io/initial-events-end": "true"] }
        var object: JSON = [
            "kind": .string(kind.kind), "apiVersion": .string(kind.apiVersion),
            "metadata": metadata,
        ]
        switch representation.form {
        case .full: break
        case .metadata: object = representation.metadataJSON(object)
        case .table:
            object = representation.table(
                kind, [], metadata: metadata, withHeaders: false)
            // Clients read the annotations of a table's bookmark from its only row.
            if endsInitial {
                let row: JSON = [
                    "cells": [], "object": representation.metadataJSON(["metadata": metadata]),
                ]
                object["rows"] = [row]
            }
        }
        try representation.appendEvent("BOOKMARK", json: object, to: &out)
        try await flush()
    }

    mutating func flush() async throws {
        guard !out.isEmpty else { return }
        defer { out = [] }
        try await writer.write(out)
    }
}
