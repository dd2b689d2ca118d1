// The keyspace answers in the values of the store protocol.
@_exported public import Store
