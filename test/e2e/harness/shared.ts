/**
 * @file Expensive fixtures, built once per run by the first process that needs them. Vitest calls `setup` before
 * starting its workers, which find the directory through an environment variable.
 */
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

const VARIABLE = 'HYPERSYNC_SHARED';

/**
 * Creates the shared directory and returns a function that removes it. A directory set by the user is kept for later
 * runs.
 */
export function setup(): () => void {
  if (process.env[VARIABLE] !== undefined) return () => {};
  const folder = (process.env[VARIABLE] = mkdtempSync(join(tmpdir(), 'hypersync shared ')));
  return () => removeTree(folder);
}

/**
 * Returns the directory that `make` filled, in this or another process. Callers must not modify it. If `make` fails,
 * every caller throws.
 */
export async function madeOnce(name: string, make: (folder: string) => Promise<void>): Promise<string> {
  const shared = process.env[VARIABLE];
  if (shared === undefined) throw new Error(`${VARIABLE} is not set: setup() of shared.ts comes first.`);
  const folder = join(shared, name);
  const outcome = `${folder}.outcome`;
  if (isFirstToMake(folder)) {
    const failure = await make(folder).then(
      () => '',
      (thrown: Error) => thrown.stack ?? String(thrown),
    );
    writeFileSync(`${outcome}.new`, failure);
    renameSync(`${outcome}.new`, outcome);
  }
  while (!existsSync(outcome)) await pause(50);
  const failure = readFileSync(outcome, 'utf8');
  if (failure !== '') throw new Error(`The shared ${name} could not be made: ${failure}`);
  return folder;
}

function isFirstToMake(folder: string): boolean {
  try {
    mkdirSync(folder);
    return true;
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw thrown;
  }
}

/** Removes a tree, first making its directories writable, because installed trees are read-only. */
export function removeTree(folder: string): void {
  const open = (path: string): void => {
    if (!lstatSync(path).isDirectory()) return;
    chmodSync(path, 0o700);
    for (const name of readdirSync(path)) open(join(path, name));
  };
  open(folder);
  rmSync(folder, { recursive: true, force: true });
}
