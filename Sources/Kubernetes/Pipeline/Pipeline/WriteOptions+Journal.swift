public import Basics
import Identity
public import Journal
import Objects
public import Store

extension JournalEntry.Author {
    /// The user and the field manager of a write.
    public init(_ options: WriteOptions, isController: Bool) {
        self.init(
            user: options.user.name, manager: options.fieldManager, isController: isController)
        session = options.session
    }
}

extension WriteOptions {
    /// `old` is nil for a creation, and `new` for a removal. Without both, the client decides.
    func nature(from old: Object?, to new: Object?) -> WriteNature {
        let writer = WriteNature.Writer(
            JournalEntry.Author(self, isController: false),
            isInPod: user.extra["authentication.kubernetes.io/pod-name"] != nil, applies: isApply)
        return WriteNature(from: old, to: new, by: writer)
    }
}

extension CommitRequest {
    /// The commit with a journal entry that names one author.
    public func journaled(
        _ options: WriteOptions, isController: Bool = false, at time: WallTime = .now()
    ) -> CommitRequest {
        journaled(options, as: isController ? nil : options.nature(from: nil, to: nil), at: time)
    }

    /// Only a controller's write has no nature.
    func journaled(_ options: WriteOptions, as nature: WriteNature?, at time: WallTime)
        -> CommitRequest
    {
        guard nature != .heartbeat else { return self }
        var author = JournalEntry.Author(options, isController: nature == nil)
        author.nature = nature
        var entry = JournalEntry(time: time)
        entry.add(mutations, by: author)
        return entry.leading(self)
    }
}
