/**
 * @file Runs a command so that it and its descendants end with a lease. Each of these supervisors can stop them alone:
 *
 * - The holder is the process that has the lease and creates a `GuardedCommand`.
 * - The watchdog is a Node.js child of the holder, and the parent of the command.
 * - Two sentinels, which are shells, wait for the death of the holder and of the watchdog.
 */
export { resolveContainment, type Containment, type ContainmentChoice } from './containment.ts';
export { GuardedCommand, type GuardOptions } from './guarded-command.ts';
export type { Outcome } from './messages.ts';
