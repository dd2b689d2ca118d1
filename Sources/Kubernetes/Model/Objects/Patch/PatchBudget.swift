import Documents

/// Stops a small patch from causing a large amount of work or a huge result.
struct PatchBudget {
    private var steps: Int = 0
    private var copiedBytes: Int = 0

    mutating func spend(_ count: Int) throws(PatchError) {
        steps += count
        guard steps <= InputLimits.patchStepsMax else {
            throw PatchError(
                .inapplicable, "the patch revisits too much of the object; split it into several")
        }
    }

    mutating func copy(bytes: Int) throws(PatchError) {
        copiedBytes += bytes
        guard copiedBytes <= InputLimits.copiedBytesMax else {
            throw PatchError(
                .inapplicable, "the patch copies more than \(InputLimits.copiedBytesMax) bytes")
        }
    }
}
