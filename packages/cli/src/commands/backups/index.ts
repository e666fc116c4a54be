/** @file The commands for scheduled backups. */
export { startCluster } from './new-cluster.ts';
export { schedule } from './schedule.ts';
export { deleteBackups, listBackups, useBackup } from './stored.ts';
