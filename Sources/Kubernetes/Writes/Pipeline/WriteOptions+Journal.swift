public import Basics
import Identity
public import Journal
public import Store

extension JournalEntry.Author {
    /// The user and the field manager of a write.
    public init(_ options: WriteOptions, isController: Bool) {
        self.init(
            user: options.user.name, manager: options.fieldManager, isController: isController)
        session = options.session
    }
}

extension CommitRequest {
    /// The commit with a journal entry that names one author.
    public func journaled(
        _ options: WriteOptions, isController: Bool = false, at time: WallTime = .now()
    ) -> CommitRequest {
        var entry = JournalEntry(time: time)
        entry.add(mutations, by: JournalEntry.Author(options, isController: isController))
        return entry.leading(self)
    }
}
