/** @file The commands for scheduled backups. */
export { runBackup } from './run.ts';
export { schedule } from './schedule.ts';
export { listBackups, useBackup } from './stored.ts';
