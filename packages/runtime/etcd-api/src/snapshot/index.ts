/** @file Reads etcd's snapshots. It loads none of the services. */
export type { EtcdKey, EtcdLease } from './records.ts';
export { EtcdSnapshotFile, type EtcdFileFacts } from './snapshot-file.ts';
