/** @file The etcd v3 gRPC services, over the store of a node. */
export {};
