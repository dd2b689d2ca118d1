// `import CLI` also gives the public types of Cluster, such as `RestartPolicy`.
@_exported public import Cluster
