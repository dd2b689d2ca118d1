import CMartlet

extension JSON {
    /// The position after the object or array that begins at `start`; nil if it does not end.
    /// What lies inside is not validated.
    package static func endOfContainer(at start: Int, in text: Span<UInt8>) -> Int? {
        let length: Int = unsafe text.extracting(droppingFirst: start).withUnsafeBufferPointer {
            unsafe martlet_json_container_length($0.baseAddress, $0.count)
        }
        return length > 0 ? start + length : nil
    }
}
