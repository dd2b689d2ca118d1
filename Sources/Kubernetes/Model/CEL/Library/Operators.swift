extension Library {
    static let numbers: [CELType] = [.int, .uint, .double]
    static let ordered: [CELType] = numbers + [.bool, .duration, .timestamp, .string, .bytes]

    mutating func addComparisons() {
        add("!_", [.bool], .bool) { .bool($0[0].boolValue == false) }
        add("_==_", [.parameter, .parameter], .bool, cost: .scanShorter) { .bool($0[0] == $0[1]) }
        add("_!=_", [.parameter, .parameter], .bool, cost: .scanShorter) { .bool($0[0] != $0[1]) }
        let relations: [String: [Int]] = [
            "_<_": [-1], "_<=_": [-1, 0], "_>_": [1], "_>=_": [0, 1],
        ]
        for (name, outcomes) in relations {
            for left in Self.ordered {
                let cost: Cost = left == .string || left == .bytes ? .scanShorter : .fixed(1)
                for right in Self.numbers.contains(left) ? Self.numbers : [left] {
                    add(name, [left, right], .bool, cost: cost) {
                        .bool(outcomes.contains(try $0[0].compare($0[1])))
                    }
                }
            }
        }
        add("@in", [.parameter, .list(.parameter)], .bool, cost: .membership) {
            .bool($0[1].elements.contains($0[0]))
        }
        add("@in", [.parameter, .map(.parameter, .dyn)], .bool) {
            guard case .map(let map) = $0[1] else { throw CELError.noOverload }
            return .bool(map[$0[0]] != nil)
        }
        for name in ["size", ".size"] {
            add(name, [.string], .int) {
                let text: String = $0[0].text
                let isASCII: Bool = text.utf8Span.isKnownASCII
                return .int(Int64(isASCII ? text.utf8.count : text.unicodeScalars.count))
            }
            for type in [CELType.list(.parameter), .map(.dyn, .dyn), .bytes] {
                add(name, [type], .int) { .int(Int64($0[0].size)) }
            }
        }
    }

    mutating func addArithmetic() {
        for type in [CELType.int, .uint, .duration] {
            addExact("_+_", [type, type], type) { $0 + $1 }
            addExact("_-_", [type, type], type) { $0 - $1 }
        }
        for type in [CELType.int, .uint] {
            addExact("_*_", [type, type], type) {
                let product = $0.multipliedReportingOverflow(by: $1)
                return product.overflow ? Int128.max : product.partialValue
            }
            addExact("_/_", [type, type], type) {
                if $1 == 0 { throw CELError("division by zero") }
                return $0 / $1
            }
            addExact("_%_", [type, type], type) {
                if $1 == 0 { throw CELError("modulus by zero") }
                if $1 == -1, $0 == Int64.min { throw CELError.overflow }
                return $0 % $1
            }
        }
        addExact("_+_", [.timestamp, .duration], .timestamp) { $0 + $1 }
        addExact("_+_", [.duration, .timestamp], .timestamp) { $0 + $1 }
        addExact("_-_", [.timestamp, .duration], .timestamp) { $0 - $1 }
        addExact("_-_", [.timestamp, .timestamp], .duration) { $0 - $1 }
        add("-_", [.int], .int) { try CELValue(wide: -$0[0].wide, as: .int) }
        add("-_", [.double], .double) { .double(-$0[0].real) }
        add("_+_", [.double, .double], .double) { .double($0[0].real + $0[1].real) }
        add("_-_", [.double, .double], .double) { .double($0[0].real - $0[1].real) }
        add("_*_", [.double, .double], .double) { .double($0[0].real * $0[1].real) }
        add("_/_", [.double, .double], .double) { .double($0[0].real / $0[1].real) }
        add("_+_", [.string, .string], .string, cost: .scanBoth, size: .sum) {
            .string($0[0].text + $0[1].text)
        }
        add("_+_", [.bytes, .bytes], .bytes, cost: .scanBoth, size: .sum) {
            .bytes($0[0].octets + $0[1].octets)
        }
        let list: CELType = .list(.parameter)
        add("_+_", [list, list], list, cost: .concatenatesLists, size: .sum) {
            .list($0[0].elements.appending($0[1].elements))
        }
    }

    /// Computes in 128 bits, and fails if the result does not fit its type.
    private mutating func addExact(
        _ name: String, _ parameters: [CELType], _ result: CELType,
        compute: @escaping @Sendable (Int128, Int128) throws -> Int128
    ) {
        add(name, parameters, result) {
            try CELValue(wide: compute($0[0].wide, $0[1].wide), as: result)
        }
    }
}
