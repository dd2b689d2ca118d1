package import Host

extension PodDirectory {
    package var imageRecords: String { path + "/image-volumes" }

    /// Image ids by volume name. An id is empty until the mount has succeeded. Blocking.
    package func mountedImages() throws(FileError) -> [String: String] {
        var result: [String: String] = [:]
        for name in try Files.entriesIfPresent(imageRecords) {
            result[name] = try Files.readTextIfPresent(imageRecords + "/" + name)
        }
        return result
    }

    /// Also releases the snapshots, which would keep the images' layers on disk.
    package func unmountImages(_ images: ImageStore) async throws(FileError) {
        for name in try mountedImages().keys { try? await images.unmount(volumes + "/" + name) }
        // Most pods have none, and need no thread.
        guard try Files.isPresent(imageRecords) else { return }
        try? await onThread { [imageRecords] in Files.remove(imageRecords) }
    }
}
