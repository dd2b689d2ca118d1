import Objects

private struct Amount: OpaqueValue, Comparable {
    static let celType: CELType = .opaque("kubernetes.Quantity")

    let quantity: Quantity

    var integer: Int64? {
        let (whole, fraction) = quantity.nanos.quotientAndRemainder(dividingBy: 1_000_000_000)
        // Parsing caps larger amounts at this one.
        return fraction == 0 && whole.magnitude < Int64.max ? Int64(whole) : nil
    }

    static func < (left: Amount, right: Amount) -> Bool { left.quantity < right.quantity }

    static func operand(_ value: CELValue) throws -> Quantity {
        try value.intValue.map { Quantity($0) } ?? value.unwrap(Amount.self).quantity
    }
}

extension CELValue {
    /// What `quantity(text)` returns; nil if the text is not a quantity.
    public init?(quantity text: String) {
        guard let quantity = Quantity(text) else { return nil }
        self = .opaque(Amount(quantity: quantity))
    }
}

extension Library {
    mutating func addQuantities() {
        addParser("quantity", test: "isQuantity") { (text: String) throws -> Amount in
            do throws(QuantityError) {
                return Amount(quantity: try Quantity.parse(text))
            } catch {
                throw CELError(error.rawValue)
            }
        }
        let amount: Amount.Type = Amount.self
        addOrdering(of: amount)
        for name in ["sign", ".sign"] {
            addGetter(name, of: amount, .int) { .int(Int64($0.quantity.nanos.signum())) }
        }
        addGetter(".isInteger", of: amount, .bool) { .bool($0.integer != nil) }
        addGetter(".asInteger", of: amount, .int) {
            if let value: Int64 = $0.integer { return .int(value) }
            throw CELError("cannot convert value to integer")
        }
        addGetter(".asApproximateFloat", of: amount, .double) {
            .double(Double($0.quantity.nanos) / 1e9)
        }
        for type in [amount.celType, .int] {
            add(".add", [amount.celType, type], amount.celType) {
                .opaque(Amount(quantity: try Amount.operand($0[0]) + Amount.operand($0[1])))
            }
            add(".sub", [amount.celType, type], amount.celType) {
                .opaque(Amount(quantity: try Amount.operand($0[0]) - Amount.operand($0[1])))
            }
        }
    }
}
