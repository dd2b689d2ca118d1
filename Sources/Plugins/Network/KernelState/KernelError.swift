/// Why a part of the kernel's network state could not be read or written.
package struct KernelError: Error, Equatable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
