import Documents
package import Objects

extension SchemaNode {
    /// True only if `pruneConverted`, or with defaults `applyDefaults`, would not change the
    /// object. It builds no document, and answers false for rare spellings.
    package func leavesUnchanged(_ stored: StoredValue, withDefaults: Bool) -> Bool {
        unsafe stored.body.withUnsafeBufferPointer { text in
            var cursor = unsafe CompactJSONCursor(text)
            return passValue(&cursor, keepsUnknown: false, withDefaults) && !cursor.hasFailed
                && cursor.position == text.count
        }
    }

    private func passValue(
        _ cursor: inout CompactJSONCursor, keepsUnknown: Bool, _ withDefaults: Bool
    ) -> Bool {
        let keeps: Bool = keepsUnknown || keepsUnknownFields
        if cursor.skip("{") { return passMembers(&cursor, keepsUnknown: keeps, withDefaults) }
        if let element, cursor.skip("[") {
            if cursor.skip("]") { return true }
            repeat {
                guard element.passValue(&cursor, keepsUnknown: keeps, withDefaults) else {
                    return false
                }
            } while cursor.skip(",")
            return cursor.skip("]")
        }
        let (first, start): (UInt8, Int) = (cursor.next, cursor.position)
        cursor.skipValue()
        switch first {
        case UInt8(ascii: "n"): return isNullable
        case UInt8(ascii: "\""), UInt8(ascii: "["): return true
        // A longer number may be read as a double, and get other digits as an integer.
        default: return cursor.position - start <= 18
        }
    }

    private func passMembers(
        _ cursor: inout CompactJSONCursor, keepsUnknown: Bool, _ withDefaults: Bool
    ) -> Bool {
        var missing: Int = withDefaults ? defaulted.count : 0
        if cursor.skip("}") { return missing == 0 }
        repeat {
            guard let text = unsafe cursor.plainString(), cursor.skip(":") else { return false }
            let key = unsafe String(decoding: text, as: UTF8.self)
            let property: SchemaNode? = properties[key]
            // The dictionary also finds a name that is composed of other code points.
            if missing > 0, case .some = property?.defaultValue,
                unsafe text.allSatisfy({ $0 < 0x80 })
            {
                missing -= 1
            }
            if isResource, key == "apiVersion" || key == "kind" || key == "metadata" {
                if withDefaults, property?.defaulted.isEmpty == false { return false }
                cursor.skipValue()
            } else if let child: SchemaNode = property ?? element {
                guard child.passValue(&cursor, keepsUnknown: false, withDefaults) else {
                    return false
                }
            } else {
                guard keepsUnknown else { return false }
                cursor.skipValue()
            }
        } while cursor.skip(",")
        return missing == 0 && cursor.skip("}")
    }
}
