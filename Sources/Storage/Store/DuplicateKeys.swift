import Basics

/// etcd's rule for what a transaction writes: a key that is put may not be put again, nor be
/// deleted. It holds for nested transactions too, with two exceptions. Only one branch of a nested
/// transaction runs, so that both may write the same. And a nested transaction may delete what one
/// before it has put. A range whose end does not stand behind its start does not count, nor one
/// without an end, which etcd writes as `"\0"`.
///
/// A request may have a hundred thousand operations, and every replica checks them. So a put is not
/// compared with the others: it looks up how often its key is put or deleted by what counts.
struct DuplicateKeys {
    private enum Step {
        /// Places in `keys`.
        case put(Int)
        case delete(Range<Int>)
        /// Two branches follow: up to `middle`, and from there up to `end`.
        case either(middle: Int, end: Int)
    }

    /// Every key that is put, sorted; of equal ones the first place counts.
    private let keys: SortedKeys
    /// What is written, in the order in which each put is held against what came before it.
    private var steps: [Step] = []
    /// How often each key is put by the steps that count.
    private var puts: [Int]
    /// How often each key is deleted by them: a binary indexed tree of the differences between
    /// neighbours, so that a delete costs the same however many keys it covers.
    private var deletes: [Int]

    static func exist(in operations: [Operation]) -> Bool {
        var search = DuplicateKeys(operations)
        return !search.areDistinct(search.steps.indices)
    }

    private init(_ operations: [Operation]) {
        var keys: [Bytes] = []
        Self.collectPuts(operations, &keys)
        self.keys = SortedKeys(keys.sorted(by: isOrderedBefore))
        puts = Array(repeating: 0, count: keys.count)
        deletes = Array(repeating: 0, count: keys.count + 1)
        add(operations)
    }

    private static func collectPuts(_ operations: [Operation], _ keys: inout [Bytes]) {
        for operation in operations {
            switch operation {
            case .put(let request): keys.append(request.key)
            case .transaction(let request):
                collectPuts(request.success, &keys)
                collectPuts(request.failure, &keys)
            case .range, .deleteRange: continue
            }
        }
    }

    private mutating func add(_ operations: [Operation]) {
        for case .deleteRange(let request) in operations
        where request.range.end != .unbounded && !request.range.isEmpty {
            steps.append(.delete(keys.places(of: request.range)))
        }
        for case .transaction(let request) in operations {
            let start = steps.count
            steps.append(.either(middle: start, end: start))
            add(request.success)
            let middle = steps.count
            add(request.failure)
            steps[start] = .either(middle: middle, end: steps.count)
        }
        for case .put(let request) in operations {
            steps.append(.put(keys.place(of: request.key)))
        }
    }

    // MARK: Looking

    /// Whether no put of these steps meets one before it, or a delete; then all of them count.
    private mutating func areDistinct(_ part: Range<Int>) -> Bool {
        var next = part.lowerBound
        while next < part.upperBound {
            switch steps[next] {
            case .put(let place):
                guard puts[place] == 0, deletes(of: place) == 0 else { return false }
                count(next, 1)
                next += 1
            case .delete:
                count(next, 1)
                next += 1
            case .either(let middle, let end):
                // The branch that steps back for the other one is the shorter: so no step does it
                // often, however deep it lies.
                let branches = [next + 1..<middle, middle..<end].sorted { $0.count < $1.count }
                guard areDistinct(branches[0]) else { return false }
                for step in branches[0] { count(step, -1) }
                guard areDistinct(branches[1]) else { return false }
                for step in branches[0] { count(step, 1) }
                next = end
            }
        }
        return true
    }

    /// Has a step count once more, or once less.
    private mutating func count(_ step: Int, _ change: Int) {
        switch steps[step] {
        case .put(let place): puts[place] += change
        case .delete(let places):
            changeDeletes(from: places.lowerBound, by: change)
            changeDeletes(from: places.upperBound, by: -change)
        case .either: break
        }
    }

    private mutating func changeDeletes(from place: Int, by change: Int) {
        var node = place + 1
        while node < deletes.count {
            deletes[node] += change
            node += node & -node
        }
    }

    private func deletes(of place: Int) -> Int {
        var (node, sum) = (place + 1, 0)
        while node > 0 {
            sum += deletes[node]
            node -= node & -node
        }
        return sum
    }
}
