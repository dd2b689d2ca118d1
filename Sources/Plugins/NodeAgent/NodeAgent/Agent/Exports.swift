// The runtimes' interface is written in these types.
@_exported public import PodModel
