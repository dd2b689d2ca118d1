import ArgumentParser

await ClusterFuzz.start()
