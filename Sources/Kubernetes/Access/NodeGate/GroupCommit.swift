import Basics
import Journal
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store

/// Stores the commits of several clients with one read and one commit.
///
/// It handles only what simply succeeds. Whatever is refused, changes nothing, loses a race or
/// needs a webhook is left to `GatedCommit.run`, which alone decides about it.
struct GroupCommit {
    typealias Member = (commit: GatedCommit, kinds: [ResourceKind])

    private static let kinds: [ResourceKind] = [.pod, .lease, .event, .node]

    private let pipeline: WritePipeline
    private let session: AdmissionSession
    private var keys: Set<Bytes> = []
    /// By the member's position.
    private var admitted: [(position: Int, author: JournalEntry.Author, writes: [AdmittedWrite])] =
        []

    /// A store that commits in parts could not tell which members took effect.
    static func accepts(_ commit: GatedCommit, _ kinds: [ResourceKind]) -> Bool {
        commit.pipeline.cache.store.commitsWhole && (1...100).contains(kinds.count)
            && kinds.allSatisfy(Self.kinds.contains)
            && commit.request.mutations.allSatisfy { if case .put = $0 { true } else { false } }
    }

    /// Each member's result; nil for one of which nothing was written and that must run alone.
    static func run(_ members: [Member]) async -> [Result<CommitResponse, StoreError>?] {
        var results: [Result<CommitResponse, StoreError>?] = members.map { _ in nil }
        guard let pipeline: WritePipeline = members.first?.commit.pipeline else { return results }
        var group = GroupCommit(pipeline)
        guard await group.admit(members) else { return results }
        for (entry, result) in zip(group.admitted, await group.commit()) {
            results[entry.position] = result
        }
        return results
    }

    private init(_ pipeline: WritePipeline) {
        self.pipeline = pipeline
        session = AdmissionSession(cache: pipeline.cache, freshness: .cached)
        session.callsWebhooks = false
    }

    /// Returns whether there is anything to commit.
    private mutating func admit(_ members: [Member]) async -> Bool {
        let reads: [Operation] = members.flatMap(\.commit.keys).map { key in
            var read = RangeRequest(.key(key))
            read.isSerializable = true
            return .range(read)
        }
        let store: any Store = pipeline.cache.store
        guard let answer = try? await store.transaction(TransactionRequest(success: reads)),
            answer.responses.count == reads.count
        else { return false }
        var found: ArraySlice<KeyValue?> = answer.responses.map {
            if case .range(let range) = $0 { range.keyValues.first } else { nil }
        }[...]
        for (position, (commit, kinds)) in members.enumerated() {
            defer { found.removeFirst(kinds.count) }
            guard keys.isDisjoint(with: commit.keys) else { continue }
            var writes: [AdmittedWrite] = []
            for (index, stored) in found.prefix(kinds.count).enumerated() {
                guard let write = await commit.admitIfPlain(index, kinds[index], stored, session)
                else { break }
                writes.append(write)
            }
            guard writes.contains(where: { $0.mutation != nil }) else { continue }
            // The session's quota has been charged for a part of this member.
            guard writes.count == kinds.count else { return false }
            keys.formUnion(commit.keys)
            let author = JournalEntry.Author(commit.client.writeOptions, isController: true)
            admitted.append((position, author, writes))
        }
        return !admitted.isEmpty
    }

    /// The results of the admitted members; none if nothing was written.
    private func commit() async -> [Result<CommitResponse, StoreError>] {
        let request: CommitRequest = session.commit(admitted.flatMap(\.writes))
        let own: [[CommitRequest.Mutation]] = admitted.map { $0.writes.compactMap(\.mutation) }
        let count: Int = own.reduce(0) { $0 + $1.count }
        var entry = JournalEntry(time: pipeline.cache.wallTime)
        // Quota charges come first.
        entry.add(request.mutations.dropLast(count), by: admitted[0].author)
        for (member, mutations) in zip(admitted, own) { entry.add(mutations, by: member.author) }
        let response: CommitResponse
        do {
            response = try await pipeline.cache.store.commit(entry.leading(request))
        } catch {
            // These refusals may be due to one member. Any other error is every member's.
            let refusals: [StoreError.Code] = [.notFound, .noSpace, .tooLarge, .invalid]
            return refusals.contains(error.code) ? [] : admitted.map { _ in .failure(error) }
        }
        guard case .committed(_, let last) = response else { return [] }
        var previous: Int64 = last - Int64(count)
        return own.map { mutations in
            defer { previous += Int64(mutations.count) }
            return .success(
                .committed(first: previous + 1, last: previous + Int64(mutations.count)))
        }
    }
}
