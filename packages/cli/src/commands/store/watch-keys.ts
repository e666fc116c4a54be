import { bytesToJson, codes, errorFrom } from '@hypersync/base';
import type { Change, Changes } from '@hypersync/client';
import { usageError, type Context } from '../../context.ts';
import { withClient } from '../../remote/client.ts';
import { oneLine, quoted } from '../../escape.ts';
import type { Reporter } from '../../report.ts';
import type { WatchFlags } from '../watch.ts';
import { optionalInteger } from './flags.ts';
import { entryJson, entryLines, keyText } from './format.ts';

export interface WatchKeysFlags extends WatchFlags {
  readonly prefix?: boolean;
  readonly revision?: string;
  readonly previous?: boolean;
}

/** Streams the changes to a key or a prefix, one per line, until the process is interrupted. */
export async function watchKeys(context: Context, flags: WatchKeysFlags, key: string | undefined): Promise<number> {
  if (key === undefined)
    throw usageError(
      '--prefix, --revision and --previous require a key, for example: hypersync watch --prefix config/',
    );
  if (flags.after !== undefined) throw usageError('A watch of keys resumes with --revision, not with --after.');
  const { report, environment } = context;
  const revision = optionalInteger(flags.revision, '--revision');
  const options = { revision, previous: flags.previous, signal: environment.interrupted };
  await withClient(context, flags, async (client) => {
    const open = (): AsyncIterable<Changes> => client.kv.watch(flags.prefix === true ? { prefix: key } : key, options);
    await printWatches(report, open, revision === undefined);
  });
  return 0;
}

/** A gap is printed once the next watch has started, so that a read after it misses nothing. */
async function printWatches(report: Reporter, open: () => AsyncIterable<Changes>, mayRestart: boolean): Promise<void> {
  let gap: string | null = null;
  for (;;) {
    try {
      for await (const { changes } of open()) {
        if (gap !== null) printGap(report, gap);
        gap = null;
        for (const change of changes) printChange(report, change);
      }
      return;
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      if (code !== codes.watchInterrupted || !mayRestart) throw thrown;
      gap = message;
    }
  }
}

function printGap(report: Reporter, reason: string): void {
  const text = oneLine(`${reason.replace(/\.$/, '')}. It continues from now; read the keys again.`);
  const event = { id: 'watch.gap', level: 'warn', text, facts: {} };
  report.item({ schemaVersion: 1, kind: 'event', event }, report.style.yellow(text));
}

function printChange(report: Reporter, { type, entry, previous }: Change): void {
  const key = entry.key.bytes;
  const body = {
    type,
    key: bytesToJson(key),
    revision: entry.modRevision,
    ...(type === 'put' && { entry: entryJson(entry) }),
    ...(previous && { previous: entryJson(previous) }),
  };
  const line = type === 'put' ? entryLines(entry) : `${keyText(key)} was deleted`;
  const remark = previous === undefined ? '' : ` (was ${quoted(previous.value.bytes)})`;
  report.item({ schemaVersion: 1, kind: 'key-change', ...body }, line + remark);
}
