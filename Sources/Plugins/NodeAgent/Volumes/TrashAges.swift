import Basics
package import Documents

/// The ages of the trash's folders on history's clock, which runs only while the store does. Pure.
/// See docs/internals/formats/volume-trash.md.
package struct TrashAges: Sendable, Equatable {
    private struct Age: Sendable, Equatable {
        var milliseconds: Int64
        /// The claims of the folder's volumes were deleted at or before this revision.
        var revision: Int64
    }

    private var ages: [Int64: Age] = [:]

    /// Without a usable `saved` state, every folder is new.
    package init(saved: JSON?) {
        // Untyped: the file has a format of Martlet's own.
        guard let saved, saved["format"] == 1 else { return }
        for entry in saved["folders"]?.elements ?? [] {
            let numbers: [Int64] = entry.elements.compactMap(\.intValue)
            guard numbers.count == 3 else { continue }
            ages[numbers[0]] = Age(milliseconds: numbers[1], revision: max(1, numbers[2]))
        }
    }

    package var saved: JSON {
        let entries: [JSON] = ages.sorted { $0.key < $1.key }.map {
            .array([$0.key, $0.value.milliseconds, $0.value.revision].map(JSON.integer))
        }
        return ["format": 1, "folders": .array(entries)]
    }

    /// Ages the known folders, starts the new ones, and forgets those that are gone.
    package mutating func advance(
        _ folders: [Int64], byMilliseconds elapsed: Int64, revision: Int64
    ) {
        var next: [Int64: Age] = [:]
        for folder in folders {
            // A restored store has gone back to an earlier revision.
            next[folder] = Age(
                milliseconds: ages[folder]?.milliseconds.saturatingAdd(elapsed) ?? 0,
                revision: min(ages[folder]?.revision ?? revision, revision))
        }
        ages = next
    }

    /// The folders that have reached this age, in the order of their revisions.
    package func older(thanSeconds seconds: Int64) -> [(folder: Int64, revision: Int64)] {
        ages.filter { $0.value.milliseconds / 1000 >= seconds }
            .map { (folder: $0.key, revision: $0.value.revision) }
            .sorted { ($0.revision, $0.folder) < ($1.revision, $1.folder) }
    }
}
