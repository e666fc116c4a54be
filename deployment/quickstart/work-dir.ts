import { chmodSync, existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listProcesses } from '../../packages/base/src/platform/index.ts';
import { CHECKOUT } from './programs.ts';

/** The directory for all files that the quick start creates. Each run empties it first. */
export const WORK_DIR = join(CHECKOUT, '.quickstart');
const PID_FILE = join(WORK_DIR, 'registry.pid');

export function resetWorkDir(): void {
  stopKeptRegistry();
  if (existsSync(WORK_DIR)) {
    makeWritable(WORK_DIR);
    rmSync(WORK_DIR, { recursive: true, force: true });
  }
  mkdirSync(WORK_DIR, { mode: 0o700 });
}

/** Makes directories writable recursively. Installed trees are read-only, so only root could delete them otherwise. */
function makeWritable(path: string): void {
  const stat = lstatSync(path);
  if (!stat.isDirectory()) return;
  chmodSync(path, 0o700);
  for (const name of readdirSync(path)) makeWritable(join(path, name));
}

/** Stops a registry left running by `--keep`, after checking that its PID has not been reused. */
export function stopKeptRegistry(): boolean {
  if (!existsSync(PID_FILE)) return false;
  const pid = Number(readFileSync(PID_FILE, 'utf8'));
  rmSync(PID_FILE);
  const registry = join(CHECKOUT, 'registry/src/main.ts');
  if (!listProcesses().some((one) => one.pid === pid && one.hasArgument(registry))) return false;
  try {
    process.kill(pid, 'SIGTERM');
    return true;
  } catch {
    return false; // The process has already exited.
  }
}

export function keepRegistry(pid: number): void {
  writeFileSync(PID_FILE, String(pid));
}
