import { createReadStream, createWriteStream, renameSync, rmSync } from 'node:fs';
import { once } from 'node:events';
import { codes, HyperSyncError, cannotWrite } from '@hypersync/base';
import { SnapshotReader, type SnapshotHead } from '@hypersync/host';
import type { KeyedValues } from '@hypersync/interface';
import { absolute, usageError, type Context } from '../context.ts';
import { remoteOf, withClient, type NodeFlags } from '../endpoints.ts';
import { linesOf } from '../read-stream.ts';

/** Runs a snapshot subcommand: `save` all keys and values, `verify` a file, or `restore` it into a running cluster. */
export async function snapshot(context: Context, flags: NodeFlags, args: readonly string[]): Promise<number> {
  const [action, name = ''] = args;
  const file = absolute(context.environment, name);
  const perform = { save, verify, restore }[action ?? ''];
  if (perform === undefined) throw usageError('The action of snapshot must be save, verify or restore.');
  const { head, entries, outcome } = await perform(context, flags, file);
  const { mechanism, position, at } = head;
  const body = { schemaVersion: 1, kind: 'snapshot', action, file, entries, mechanism, position, at };
  context.report.result(
    { ...body, schemaVersion: 1, kind: 'snapshot' },
    `${file} ${outcome}: ${entries === 1 ? '1 key' : `${entries} keys`} as of ${at}.`,
  );
  return 0;
}

interface Done {
  readonly head: SnapshotHead;
  readonly entries: number;
  readonly outcome: string;
}

/** Writes to `<file>.partial` and renames it when complete, so that the target is never incomplete. */
async function save(context: Context, flags: NodeFlags, file: string): Promise<Done> {
  const remote = remoteOf(context, flags);
  const partial = `${file}.partial`;
  const reader = new SnapshotReader(remote.address);
  const out = createWriteStream(partial, { mode: 0o600, flush: true });
  const failed = once(out, 'error').then(([cause]: Error[]) => {
    throw cannotWrite(partial, cause, 'Choose a file in an existing, writable directory with enough free space.');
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
    return { head, entries: reader.entries, outcome: 'was saved' };
  } catch (thrown) {
    out.destroy();
    rmSync(partial, { force: true });
    throw thrown;
  }
}

async function verify(context: Context, _flags: NodeFlags, file: string): Promise<Done> {
  return { ...(await readSnapshot(context, file, async () => {})), outcome: 'is intact' };
}

/** Maximum number of concurrent writes. */
const MAX_IN_FLIGHT = 64;

/**
 * Writes every key of the file and leaves other keys unchanged. The whole file is verified before the first write.
 * After an interruption, running it again rewrites the same keys.
 */
async function restore(context: Context, flags: NodeFlags, file: string): Promise<Done> {
  await readSnapshot(context, file, async () => {});
  return withClient(context, flags, async (client) => {
    let withSiblings = 0;
    const open = new Set<Promise<unknown>>();
    const failures: unknown[] = [];
    const throwIfFailed = (): void => {
      if (failures.length > 0) throw failures[0];
    };
    const done = await readSnapshot(context, file, async ({ key, values }) => {
      const value = values.at(-1);
      if (value === undefined) return;
      if (values.length > 1) withSiblings++;
      const writing = client
        .propose(key, value)
        .catch((thrown: unknown) => failures.push(thrown))
        .finally(() => open.delete(writing));
      open.add(writing);
      if (open.size >= MAX_IN_FLIGHT) await Promise.race(open);
      throwIfFailed();
    });
    await Promise.all(open);
    throwIfFailed();
    if (withSiblings > 0)
      context.report.note(`Keys with several values: ${withSiblings}. The last value of each was restored.`);
    return { ...done, outcome: 'was restored' };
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
