// swift-tools-version: 6.2
import PackageDescription

let store: Target.Dependency = .product(name: "MartletStore", package: "martlet")
let simulation: Target.Dependency = .product(name: "MartletSimulation", package: "martlet")

let package: Package = Package(
    name: "job-queue",
    // In your own package: .package(url: "file:///path/to/martlet", branch: "main")
    dependencies: [.package(name: "martlet", path: "../..")],
    targets: [
        .target(name: "JobQueue", dependencies: [store]),
        .executableTarget(name: "shout", dependencies: ["JobQueue", store]),
        .executableTarget(name: "backlog", dependencies: ["JobQueue", store]),
        .testTarget(name: "JobQueueTests", dependencies: ["JobQueue", simulation]),
    ]
)
