import type { Sandbox } from './sandbox.ts';

/** Starts Docker's server in a sandbox, and waits until it answers. */
export async function startDockerd(sandbox: Sandbox, flags: readonly string[] = []): Promise<void> {
  sandbox.serve('dockerd', ['--oom-score-adjust=0', '--exec-opt=native.cgroupdriver=cgroupfs', ...flags]);
  await sandbox.until('docker version');
}
