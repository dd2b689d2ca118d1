public import Basics
public import Documents

/// The behaviour that differs between kinds. `Strategy` runs these rules; each is a pure function.
public struct KindRules: Sendable {
    /// What an update rule knows besides the new object.
    public struct Update: Sendable {
        public let old: JSON
        public let subresource: Subresource
        public let now: WallTime
    }

    /// Returns what is wrong with an object's name.
    public var name: @Sendable (String) -> [String] = NameRules.dnsSubdomain
    /// Fills in omitted fields. Must be idempotent: it runs before and after admission.
    public var defaults: @Sendable (inout JSON) -> Void = { _ in }
    /// Sets the initial status and other fields that the server owns.
    public var prepareCreate: @Sendable (inout JSON, WallTime) -> Void = { _, _ in }
    /// Carries fields over from the stored object. Runs for every subresource.
    public var prepareUpdate: @Sendable (inout JSON, Update) -> Void = { _, _ in }

    /// Checks a new or updated object, except in status updates.
    public var validate: @Sendable (ValidatedField) -> Void = { _ in }
    /// Additional checks for a new object.
    public var validateCreate: @Sendable (ValidatedField) -> Void = { _ in }
    /// Additional checks for a change, except in status updates.
    public var validateUpdate: @Sendable (ValidatedField, Update) -> Void = { _, _ in }
    /// Checks a status update. It receives the whole object.
    public var validateStatus: @Sendable (ValidatedField, Update) -> Void = { _, _ in }
    /// Warnings for a valid write, given the new object and the stored one.
    public var warnings: @Sendable (JSON, JSON?) -> [String] = { _, _ in [] }

    /// The paths whose changes `metadata.generation` counts; empty if the kind has no generation.
    public var generationFields: [[String]] = []
    /// A create request may set the status.
    public var keepsStatusOnCreate: Bool = false
    /// A PUT creates a missing object.
    public var createsOnUpdate: Bool = false
    /// A PUT needs no resource version.
    public var allowsUnconditionalUpdate: Bool = true
    /// Finalizers need a domain prefix unless they are built in.
    public var requiresQualifiedFinalizers: Bool = true

    /// A DELETE responds with the object instead of a Status.
    public var returnsDeletedObject: Bool = false
    /// A DELETE without a propagation policy orphans the dependents.
    public var orphansByDefault: Bool = false
    /// A DELETE ignores the propagation policy, because the kind never has dependents.
    public var ignoresPropagation: Bool = false
    /// The seconds for which a deleted object remains, given the period that was requested.
    public var gracePeriod: @Sendable (Object, Int64?) -> Int64 = { _, _ in 0 }
    /// Whether something besides `metadata.finalizers` delays the removal.
    public var delaysRemoval: @Sendable (JSON) -> Bool = { _ in false }
    /// Changes an object that was just marked for deletion.
    public var prepareDelete: @Sendable (inout JSON) -> Void = { _ in }

    /// Prints the stored form of an object.
    public var table: TablePrinter = .nameAndCreationTime
    /// Fields of the stored form that selectors may use, besides name and namespace.
    public var selectableFields: [SelectableField] = []

    public var scale: ScalePaths = ScalePaths()
    /// A warning for every response about this version.
    public var deprecation: String?

    public init() {}
}
