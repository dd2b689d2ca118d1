import Basics
import LMDB

/// One change of a `BufferedFile`, which readers see whole or not at all.
///
/// It usually stays in the newest layer. One that outgrows `BufferRules.changeBytesMax` goes to the
/// file in pieces instead, while readers are held at the state before it.
@safe final class BufferedChange {
    private(set) var changes: LayeredChanges

    private let file: BufferedFile
    private let reader: FileReader
    private let tables: Tables
    private let pulse: Pulse?
    private var layer: Layer
    /// Is kept alive for `changes`.
    private var frozen: Layer?
    /// Of the last change before this one in the layer.
    private var sequence: UInt64
    private var startWeight: Int
    /// Whether the file may hold a piece of this change.
    private var isLarge: Bool = false

    /// End it with `finish` or `abandon`.
    init(_ file: BufferedFile, _ reader: FileReader, _ tables: Tables, pulse: Pulse?)
        throws(KeyspaceError)
    {
        var layers: BufferedFile.Layers = try file.layersToChange()
        if !file.rules.defersCommits { layers.newest = Layer() }
        try reader.renew()
        (self.file, self.reader, self.tables, self.pulse) = (file, reader, tables, pulse)
        (layer, frozen, sequence) = (layers.newest, layers.frozen, layers.sequence)
        startWeight = layers.newest.weight
        unsafe changes = LayeredChanges(
            layers.newest, sequence: layers.sequence + 1, over: layers.frozen?.view(at: .max),
            reader.transaction.view, of: file.environment)
    }

    /// Writes what there is so far to the file, if that has become too much. Returns whether it
    /// did, after which `changes` are new, and earlier views and cursors are invalid.
    func relieve() throws(KeyspaceError) -> Bool {
        guard layer.weight - startWeight > file.rules.changeBytesMax else { return false }
        reader.transaction.reset()
        var point: Bytes?
        if !isLarge {
            try file.writeFrozen { pulse?.beat() }
            point = try UnfinishedChange.rollbackPoint(of: file.path)
            try file.holdReaders()
            isLarge = true
        }
        unsafe try file.write(layer, step: { pulse?.beat() }) { changes throws(LMDBError) in
            if let point { unsafe try UnfinishedChange.begin(point, in: changes, tables) }
        }
        (layer, frozen, sequence, startWeight) = (Layer(), nil, 0, 0)
        try reader.renew()
        unsafe changes = LayeredChanges(
            layer, sequence: 1, over: nil, reader.transaction.view, of: file.environment)
        return true
    }

    /// Publishes the change, whose last step was to write `stored`.
    func finish(_ stored: StoredState) throws(KeyspaceError) {
        reader.transaction.reset()
        guard isLarge || !file.rules.defersCommits else { return file.publish(stored) }
        unsafe try file.write(layer, step: { pulse?.beat() }) { changes throws(LMDBError) in
            if isLarge { unsafe try UnfinishedChange.end(in: changes, tables) }
        }
        file.publish(filed: stored)
    }

    /// Nothing of the change takes effect. What the file has of it, its next opening takes back.
    func abandon(for error: KeyspaceError) {
        reader.transaction.reset()
        if isLarge { file.fail(error) } else { layer.undo(after: sequence) }
    }
}
