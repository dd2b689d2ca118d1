import Basics
import Documents
import ObjectCache
import Objects

/// Writes the events of one watch to its client, several in each write where it can.
struct WatchSession {
    private let service: ResourceService
    let selection: Selection
    var kind: ResourceKind { selection.kind }
    private var representer: Representer
    private var representation: Representation { representer.wanted }
    let output: any WatchOutput
    private let backlog: LoopBacklog?
    /// A table's columns go out with the first event only.
    private var hasSentHeaders: Bool = false
    private var out: Bytes = []

    init(
        service: ResourceService, selection: Selection, representer: Representer,
        output: any WatchOutput, backlog: LoopBacklog?
    ) {
        self.service = service
        self.backlog = backlog
        self.selection = selection
        self.representer = representer
        self.output = output
    }

    /// An object that leaves the selection is shown as it last was, at the event's revision.
    mutating func send(_ event: CacheEvent) async throws {
        representer.use = event.isShared ? .sharedEvent : .event
        var (old, new) = (event.old.map(ReadItem.init), event.new.map(ReadItem.init))
        if kind.custom != nil {
            new = try await presented(new)
            if new == nil || selection.servedTest != nil { old = try await presented(old) }
        }
        guard var item: ReadItem = new ?? old else { return }
        item.shownRevision = event.revision
        if let object: CachedObject = item.objectWithoutData, representer.showsData {
            do {
                let value: WholeValue = try await object.wholeValue {
                    [service] () async throws(APIError) in
                    try await service.value(of: object, replacedAt: event.revision)
                }
                item.source = .completed(object, value)
            } catch {
                try await end(with: error)
            }
        }
        if mustWait { try await waitForLoop() }
        try await send(new == nil ? "DELETED" : old == nil ? "ADDED" : "MODIFIED", item)
    }

    /// Sends all that the cursor has, as the client reads it.
    mutating func sendInitial(_ cursor: inout ListCursor) async throws {
        while !cursor.isAtEnd {
            let items: [ReadItem]
            do { items = try await cursor.next() } catch { try await end(with: error) }
            let memo: TranscodingMemo? = representer.memo(count: items.count)
            for item in items {
                if mustWait { try await waitForLoop() }
                if out.isEmpty, !cursor.isAtEnd, output.takesBatches {
                    out.reserveCapacity(APIResponse.partBytes + 32_000)
                }
                try await send("ADDED", item, memo)
            }
        }
    }

    /// A session waits only while it holds no encoded events.
    private var mustWait: Bool { out.isEmpty && backlog?.isFull == true }

    private func waitForLoop() async throws {
        while mustWait {
            await backlog?.waitForLoop()
            try Task.checkCancellation()
        }
    }

    private mutating func presented(_ item: ReadItem?) async throws -> ReadItem? {
        guard let item else { return nil }
        do {
            return try await selection.presented([item], by: representer).first
        } catch {
            try await end(with: error)
        }
    }

    /// A failed read or conversion ends the watch, so that the client does not miss an event.
    private mutating func end(with error: APIError) async throws -> Never {
        try await sendError(error)
        throw error
    }

    private mutating func send(_ type: String, _ item: ReadItem, _ memo: TranscodingMemo? = nil)
        async throws
    {
        do throws(APIError) {
            try representer.appendEvent(
                type, item, to: &out, withHeaders: !hasSentHeaders, memo: memo)
            hasSentHeaders = true
        } catch {
            try representation.appendEvent("ERROR", json: error.status, to: &out)
        }
        if out.count >= APIResponse.partBytes || !output.takesBatches { try await flush() }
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
            object = representation.emptyList(kind, metadata: metadata, withHeaders: false)
            object["rows"] = []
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
        backlog?.add(out.count)
        try await output.write(out)
    }
}
