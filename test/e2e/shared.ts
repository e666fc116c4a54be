/**
 * @file What takes long to make is made once for all files of a run, in whichever process needs it first. Vitest calls `setup`
 * before it starts its workers; they find the folder by the environment.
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

/** Returns what removes it all. A folder that somebody named is theirs, and stays: for the next run of the same sources. */
export function setup(): () => void {
  if (process.env[VARIABLE] !== undefined) return () => {};
  const folder = (process.env[VARIABLE] = mkdtempSync(join(tmpdir(), 'hypersync shared ')));
  return () => removeTree(folder);
}

/** The folder that `make` has filled, here or in another process. Nobody changes it afterwards. Throws to all what `make` threw. */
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

/** Installed trees are read-only folders, which only root may delete as they are. */
export function removeTree(folder: string): void {
  const open = (path: string): void => {
    if (!lstatSync(path).isDirectory()) return;
    chmodSync(path, 0o700);
    for (const name of readdirSync(path)) open(join(path, name));
  };
  open(folder);
  rmSync(folder, { recursive: true, force: true });
}
