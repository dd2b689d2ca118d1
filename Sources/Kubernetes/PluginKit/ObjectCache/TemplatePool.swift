import Basics

/// Chooses the templates of one kind's values.
///
/// A value first tries a template of its family, such as the pods of one workload. Those are found
/// for as long as an object uses them, so any number of families fit. It then tries the kind's
/// recent templates, which are the only ones that the pool keeps alive.
struct TemplatePool: Sendable {
    typealias Fit = (template: Template, delta: Bytes)

    private struct Recent: Sendable {
        let template: Template
        let size: Int
        let family: Int
        var lastUse: Int

        /// The minimum keeps the list short.
        var byteCount: Int { max(template.heldBytes, 8 << 10) }
    }

    private static let recentBytesMax: Int = 1 << 20
    private static let attemptsMax: Int = 4
    /// About what the members of a family differ in: names, times and addresses.
    private static let familyDeltaBytes: Int = 512
    private static let lossesMax: Int = 8192

    private var families: WeakBuckets<ObjectBody> = WeakBuckets()
    /// Sorted by size: values of one shape have nearly the same.
    private var recents: [Recent] = []
    private var recentBytes: Int = 0
    /// The bytes that a template of its own would have saved, by family.
    private var losses: [Int: Int] = [:]
    private var clock: Int = 0

    /// Nil if the value is better kept whole, and given to `add`.
    mutating func fit(_ value: Bytes, family: Int, replacing previous: ObjectBody?) -> Fit? {
        clock += 1
        let size: Int = value.count
        let own: Template? = template(of: family, near: size, replacing: previous)
        if let own, let delta: Bytes = own.delta(to: value) { return (own, delta) }
        var above: Int = place(of: size)
        var below: Int = above - 1
        for _ in 0..<min(Self.attemptsMax, recents.count) {
            let down: Int = below >= 0 ? size - recents[below].size : .max
            let up: Int = above < recents.count ? recents[above].size - size : .max
            let index: Int = down < up ? below : above
            if down < up { below -= 1 } else { above += 1 }
            let template: Template = recents[index].template
            guard template !== own, let delta: Bytes = template.delta(to: value) else { continue }
            recents[index].lastUse = clock
            let isBorrowed: Bool =
                recents[index].family != family && previous?.template !== template
            return isBorrowed && outgrows((template, delta), family) ? nil : (template, delta)
        }
        return nil
    }

    /// Offers a whole value to later ones as their template.
    mutating func add(_ whole: ObjectBody, family: Int) {
        guard let template: Template = whole.asTemplate() else { return }
        families.add(whole, hash: family)
        let recent = Recent(template: template, size: whole.size, family: family, lastUse: clock)
        recents.insert(recent, at: place(of: whole.size))
        recentBytes += recent.byteCount
        while recentBytes > Self.recentBytesMax,
            let oldest = recents.indices.min(by: { recents[$0].lastUse < recents[$1].lastUse })
        {
            recentBytes -= recents.remove(at: oldest).byteCount
        }
    }

    private func place(of size: Int) -> Int {
        recents.firstIndex { $0.size >= size } ?? recents.count
    }

    private func template(of family: Int, near size: Int, replacing previous: ObjectBody?)
        -> Template?
    {
        guard let base = families[family].min(by: { abs($0.size - size) < abs($1.size - size) }),
            abs(base.size - size) <= size / 8,
            // An object that is alone gains nothing from keeping its previous value.
            base !== previous || base.isTemplate
        else { return nil }
        return base.asTemplate()
    }

    /// Whether the family's deltas against another's template have now cost as much as a template.
    private mutating func outgrows(_ fit: Fit, _ family: Int) -> Bool {
        guard fit.delta.count > Self.familyDeltaBytes else { return false }
        if losses.count >= Self.lossesMax { losses = [:] }
        let lost: Int = losses[family, default: 0] + fit.delta.count - Self.familyDeltaBytes
        let isOutgrown: Bool = lost >= fit.template.text.count
        losses[family] = isOutgrown ? nil : lost
        return isOutgrown
    }
}
