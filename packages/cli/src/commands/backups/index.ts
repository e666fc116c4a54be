/** @file The commands for scheduled backups. */
export { startCluster } from './new-cluster.ts';
export { runBackup } from './run.ts';
export { schedule } from './schedule.ts';
export { deleteBackups, listBackups, useBackup } from './stored.ts';
