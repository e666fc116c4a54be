/** @file The etcd v3 gRPC services, over the store of a node. */
export { openEtcdApi, type EtcdApi, type EtcdApiOptions } from './server.ts';
