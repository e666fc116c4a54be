/** @file Faults that damage one file of one member's stored state. The member must repair it by itself. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { isHyperSyncError } from '@hypersync/base';
import type { Blow, Fault } from './fault.ts';
import {
  assertCheckpointIntact,
  DAMAGE_KINDS,
  damageFile,
  FILE_KINDS,
  filesInUse,
  type FileKind,
  type FilesInUse,
} from './state-files.ts';

/** The values that fill segments. Together they exceed the 4 MiB after which a member takes a checkpoint. */
const FILLER_KEYS = Array.from({ length: 9 }, (_, i) => `filler-${i}`);
const FILLER_BYTES = 512 * 1024;
const PATIENCE_MS = 60_000;

function stateDamage(name: string, kinds: readonly FileKind[], member: 'running' | 'killed' | 'either'): Fault {
  return {
    name,
    async strike(blow) {
      const { cluster, host, random, note } = blow;
      const directory = stateDirectory(blow);
      const kind = random.pick(kinds);
      const damage = random.pick(DAMAGE_KINDS);
      const isKilled = member === 'either' ? random.chance(1, 2) : member === 'killed';
      const older = damage === 'older copy' ? await copyNewest(blow, kind) : null;
      const filler = await fillUntilCheckpoint(blow);
      if (isKilled) await cluster.end(host, 'SIGKILL');
      const files = await requireFiles(directory);
      // A segment that the older copy was taken from would not change.
      const file = damage === 'older copy' ? files[kind].at(-1) : random.shuffle(files[kind])[0];
      if (file === undefined) throw new Error(`${host} has no ${kind}`);
      const description = damageFile(join(directory, file), damage, older, random);
      note(`${file === kind ? kind : `${kind} ${file.slice(0, 12)}`} ${description}${isKilled ? ' while down' : ''}`);
      if (isKilled) await cluster.serve(host);
      await readFiller(blow, filler).catch(ignoreRefusal);
      return async () => {
        // Nothing may have read the damaged part yet. The check finds it sooner than the background scrub.
        await eventually(() => cluster.command(host, 'check'));
        await assertCheckpointIntact(directory);
        await readFiller(blow, filler);
      };
    },
  };
}

/** Damage to a segment of a running member, which a short test can always expect to be found. */
export const DAMAGED_SEGMENT = stateDamage('segment damaged while running', ['segment'], 'running');

export const STATE_DAMAGE: readonly Fault[] = [
  DAMAGED_SEGMENT,
  stateDamage('state file damaged while running', FILE_KINDS, 'running'),
  stateDamage('killed, state file damaged', FILE_KINDS, 'killed'),
];

function stateDirectory({ cluster, host }: Blow): string {
  return join(cluster.dataOf(host), 'state');
}

async function requireFiles(directory: string): Promise<FilesInUse> {
  const files = await filesInUse(directory);
  if (files === null) throw new Error(`${directory} has no checkpoint`);
  return files;
}

/** Returns the content of the member's newest file of a kind, or null if it has none. */
async function copyNewest(blow: Blow, kind: FileKind): Promise<Buffer | null> {
  const directory = stateDirectory(blow);
  if ((await filesInUse(directory)) === null) await fillUntilCheckpoint(blow);
  const file = (await requireFiles(directory))[kind].at(-1);
  return file === undefined ? null : readFileSync(join(directory, file));
}

/** Writes a new value to every filler key, and waits for the member's next checkpoint. Returns the value. */
async function fillUntilCheckpoint(blow: Blow): Promise<Buffer> {
  const { cluster, host, random } = blow;
  const latestHead = async (): Promise<string | undefined> => (await filesInUse(stateDirectory(blow)))?.head[0];
  const before = await latestHead();
  const value = Buffer.alloc(FILLER_BYTES, `${random.nextU32()} `);
  await cluster.ask(host, async (client) => {
    for (const key of FILLER_KEYS) await client.propose(key, value, { timeoutMs: PATIENCE_MS });
  });
  await eventually(async () => {
    if ((await latestHead()) === before) throw new Error(`${host} has taken no checkpoint`);
  });
  return value;
}

/** Reads the filler keys from the damaged member alone. Throws if a read fails or returns another value. */
function readFiller({ cluster, host }: Blow, expected: Buffer): Promise<void> {
  return cluster.ask(host, async (client) => {
    for (const key of FILLER_KEYS) {
      const { value } = await client.read(key, { timeoutMs: PATIENCE_MS });
      if (value === undefined || !expected.equals(value.bytes)) throw new Error(`${host} returns a wrong ${key}`);
    }
  });
}

/** A damaged member may answer with an error until it is repaired. */
function ignoreRefusal(thrown: unknown): void {
  if (!isHyperSyncError(thrown)) throw thrown;
}

async function eventually(attempt: () => Promise<unknown>): Promise<void> {
  for (const deadline = performance.now() + PATIENCE_MS; ; await pause(100)) {
    try {
      await attempt();
      return;
    } catch (thrown) {
      if (performance.now() > deadline) throw thrown;
    }
  }
}
