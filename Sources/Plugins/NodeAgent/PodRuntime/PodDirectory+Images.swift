import Host

extension PodDirectory {
    package var imageRecords: String { path + "/image-volumes" }

    /// Image ids by volume name. An id is empty until the mount has succeeded. Blocking.
    package var mountedImages: [String: String] {
        var result: [String: String] = [:]
        for name in Files.list(imageRecords) {
            result[name] = Files.readText(imageRecords + "/" + name)
        }
        return result
    }

    /// Also releases the snapshots, which would keep the images' layers on disk.
    package func unmountImages(_ images: ImageStore) async {
        for name in mountedImages.keys { try? await images.unmount(volumes + "/" + name) }
        Files.remove(imageRecords)
    }
}
