import PodRuntime

/// The registered drivers of one kind. During an upgrade a name has two, and the newer one counts.
package final class DriverTable<Details: Sendable>: Sendable {
    package typealias Entry = (driver: Driver, details: Details)

    private let kind: String
    /// By serial number.
    private let entries: Watched<[Int: Entry]> = Watched([:])

    package init(kind: String) { self.kind = kind }

    /// The oldest first.
    package var all: [Entry] { entries.value.sorted { $0.key < $1.key }.map(\.value) }

    /// The newest driver of each name.
    package var current: [String: Entry] {
        Dictionary(all.map { ($0.driver.name, $0) }) { _, newer in newer }
    }

    /// Adds or changes a registration. Nil removes it.
    package func set(_ driver: Driver, _ details: Details?) {
        entries.update { $0[driver.serial] = details.map { (driver, $0) } }
    }

    /// The driver for a pod's calls. One that is just starting gets a moment to register.
    package func require(_ name: String, for pod: String) async throws(DriverError) -> Entry {
        await entries.wait(milliseconds: 2_000) { $0.values.contains { $0.driver.name == name } }
        guard let entry: Entry = current[name] else {
            throw DriverError("\(kind) \(name) is not registered on this node")
        }
        return (entry.driver.serving(pod), entry.details)
    }
}
