import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { ReadLevel } from '@hypersync/interface';
import { integerFlag, usageError, type Context } from '../context.ts';
import { clientOf, withClient, type NodeFlags } from '../endpoints.ts';
import { allOf } from '../read-stream.ts';
import { plain } from '../report.ts';

export interface ProposeFlags extends NodeFlags {
  readonly expected?: string;
  readonly timeout: string;
}

/** Writes a value and waits until the cluster has agreed on it. `-` reads it from standard input. */
export async function propose(context: Context, flags: ProposeFlags, [key, value]: readonly string[]): Promise<number> {
  if (key === undefined || value === undefined)
    throw usageError('A key and a value are required, for example: hypersync propose color blue');
  const { expected } = flags;
  const { stdin } = context.environment;
  const timeoutMs = 1000 * integerFlag(flags.timeout, '--timeout');
  const options = { timeoutMs, ...(expected === undefined ? {} : { expected: expected === '' ? null : expected }) };
  const written = await withClient(context, flags, async (client) => {
    const wanted = value === '-' ? await allOf(stdin(), LIMITS.proposalBytes, 'Standard input') : value;
    return client.propose(key, wanted, options);
  });
  const { success, position, node } = written;
  if (!success)
    throw new HyperSyncError(
      codes.operationRejected,
      `Key ${JSON.stringify(key)} does not hold the --expected value.`,
      {
        hint: 'Nothing was changed. Run hypersync read to see the current value.',
      },
    );
  const certificate = Buffer.from(written.certificate).toString('base64');
  const body = { schemaVersion: 1, kind: 'proposal', key, position, certificate, node } as const;
  context.report.result(body, `decided: ${plain(key)} = ${value === '-' ? '(standard input)' : plain(value)}`);
  return 0;
}

export interface ReadFlags extends NodeFlags {
  readonly level?: ReadLevel;
  readonly timeout: string;
}

/** Prints the value of a key, or several values if concurrent writes left siblings. */
export async function read(context: Context, flags: ReadFlags, key: string): Promise<number> {
  const { level } = flags;
  const options = {
    timeoutMs: 1000 * integerFlag(flags.timeout, '--timeout'),
    ...(level === undefined ? {} : { level }),
  };
  const found = await withClient(context, flags, (client) => client.read(key, options));
  const values = found.values.map(({ bytes }) => asText(bytes));
  const { position, node } = found;
  context.report.result(
    { schemaVersion: 1, kind: 'reading', key, values, position, node },
    values.map(plain).join('\n'),
  );
  if (values.length === 0) context.report.note(`Key "${plain(key)}" has no value.`);
  return 0;
}

/** Streams decisions and events until the process is interrupted. */
export async function watch(context: Context, flags: NodeFlags): Promise<number> {
  const client = clientOf(context, flags);
  const { interrupted } = context.environment;
  const events = client.watch();
  interrupted.addEventListener('abort', () => void events.return?.(), { once: true });
  try {
    for await (const item of events) {
      const { report } = context;
      if (item.type === 'decision') {
        const { key, position, proposer, applied } = item;
        const value = item.value === null ? null : asText(item.value);
        const body = { schemaVersion: 1, kind: 'decision', key, value, position, proposer, applied } as const;
        const what = value === null ? 'deleted' : plain(value);
        const line = key === '' ? what : `${plain(key)} ${value === null ? 'was' : '='} ${what}`;
        report.item(body, applied ? line : report.style.dim(`${line} (not applied)`));
      } else if (item.type === 'gap') {
        const { epoch, index } = item.next;
        const text = `Some decisions were missed. The watch continues at epoch ${epoch}, decision ${index}.`;
        const event = { id: 'watch.gap', level: 'warn', text, facts: { epoch, index } };
        report.item({ schemaVersion: 1, kind: 'event', event }, report.style.yellow(text));
      } else {
        const { id = '', text = '' } = Object(item.event) as { readonly id?: string; readonly text?: string };
        report.item(
          { schemaVersion: 1, kind: 'event', event: item.event },
          report.style.dim(`${plain(id)}: ${plain(text)}`),
        );
      }
    }
    return 0;
  } finally {
    client.close();
  }
}

/** Decodes UTF-8, with U+FFFD for invalid bytes. */
const asText = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
