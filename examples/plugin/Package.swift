// swift-tools-version: 6.2
import PackageDescription

let package: Package = Package(
    name: "plugin",
    // In your own package: .package(url: "file:///path/to/martlet", branch: "main")
    dependencies: [.package(name: "martlet", path: "../..")],
    targets: [
        .executableTarget(
            name: "plugin", dependencies: [.product(name: "MartletPlugin", package: "martlet")])
    ]
)
