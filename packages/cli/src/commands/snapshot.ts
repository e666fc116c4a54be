import { createReadStream, createWriteStream, renameSync, rmSync } from 'node:fs';
import { once } from 'node:events';
import { codes, HyperSyncError, cannotWrite } from '@hypersync/base';
import { SnapshotReader, type SnapshotHead } from '@hypersync/host';
import type { KeyedValues } from '@hypersync/interface';
import { absolute, wrongUsage, type Context } from '../context.ts';
import { remoteOf, withClient, type NodeFlags } from '../endpoints.ts';
import { linesOf } from '../read-stream.ts';

/** `save` everything that the cluster holds, `verify` a file, `restore` it into a cluster that runs. */
export async function snapshot(context: Context, flags: NodeFlags, args: readonly string[]): Promise<number> {
  const [action, name = ''] = args;
  const file = absolute(context.environment, name);
  const perform = { save, verify, restore }[action ?? ''];
  if (perform === undefined) throw wrongUsage('snapshot save FILE, snapshot verify FILE or snapshot restore FILE.');
  const { head, entries, words } = await perform(context, flags, file);
  const { mechanism, position, at } = head;
  const body = { schemaVersion: 1, kind: 'snapshot', action, file, entries, mechanism, position, at };
  context.report.result(
    { ...body, schemaVersion: 1, kind: 'snapshot' },
    `${file} ${words}: ${entries === 1 ? 'one key' : `${entries} keys`} of ${at}.`,
  );
  return 0;
}

interface Done {
  readonly head: SnapshotHead;
  readonly entries: number;
  readonly words: string;
}

/** Beside its name until it is whole: what is there under the name is never a part. */
async function save(context: Context, flags: NodeFlags, file: string): Promise<Done> {
  const remote = remoteOf(context, flags);
  const partial = `${file}.partial`;
  const reader = new SnapshotReader(remote.address);
  const out = createWriteStream(partial, { mode: 0o600, flush: true });
  const failed = once(out, 'error').then(([cause]: Error[]) => {
    throw cannotWrite(partial, cause, 'Name a file in a folder that is there, may be written to and has room.');
  });
  failed.catch(() => {});
  try {
    for await (const line of remote.lines('/v1/snapshot')) {
      reader.read(line);
      if (!out.write(`${line}\n`)) await Promise.race([once(out, 'drain'), failed]);
    }
    const head = reader.end();
    const closed = once(out, 'close');
    out.end();
    await Promise.race([closed, failed]);
    renameSync(partial, file);
    return { head, entries: reader.entries, words: 'is saved' };
  } catch (thrown) {
    out.destroy();
    rmSync(partial, { force: true });
    throw thrown;
  }
}

async function verify(context: Context, _flags: NodeFlags, file: string): Promise<Done> {
  return { ...(await readSnapshot(context, file, async () => {})), words: 'is whole' };
}

/** So many writes are open at once. */
const AT_ONCE = 64;

/**
 * Writes every key of the file; others stay as they are. Verified to its end before the first is written. Repeated after it broke
 * off, it goes over the same keys again.
 */
async function restore(context: Context, flags: NodeFlags, file: string): Promise<Done> {
  await readSnapshot(context, file, async () => {});
  return withClient(context, flags, async (client) => {
    let crowded = 0;
    const open = new Set<Promise<unknown>>();
    const failures: unknown[] = [];
    const demandSuccess = (): void => {
      if (failures.length > 0) throw failures[0];
    };
    const done = await readSnapshot(context, file, async ({ key, values }) => {
      const value = values.at(-1);
      if (value === undefined) return;
      if (values.length > 1) crowded++;
      const writing = client
        .propose(key, value)
        .catch((thrown: unknown) => failures.push(thrown))
        .finally(() => open.delete(writing));
      open.add(writing);
      if (open.size >= AT_ONCE) await Promise.race(open);
      demandSuccess();
    });
    await Promise.all(open);
    demandSuccess();
    if (crowded > 0)
      context.report.note(`Several values under one key: ${crowded} times; the last of each was written`);
    return { ...done, words: 'is restored' };
  });
}

async function readSnapshot(
  { environment }: Context,
  file: string,
  take: (entry: KeyedValues) => Promise<void>,
): Promise<{ readonly head: SnapshotHead; readonly entries: number }> {
  const reader = new SnapshotReader(file);
  const input = createReadStream(file);
  const failed = once(input, 'error').then(([cause]: Error[]) => {
    throw new HyperSyncError(codes.fileUnreadable, `${file} cannot be read: ${cause?.message}.`, { cause });
  });
  failed.catch(() => {});
  const reading = (async () => {
    for await (const line of linesOf(input, file)) {
      environment.interrupted.throwIfAborted();
      const entry = reader.read(line);
      if (entry !== null) await take(entry);
    }
    return { head: reader.end(), entries: reader.entries };
  })();
  return Promise.race([reading, failed]);
}
