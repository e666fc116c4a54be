import { bytesToJson } from '@hypersync/base';
import type { WatchEvent } from '@hypersync/client';
import { formatCursor, parseCursor, type ResumePosition } from '@hypersync/network';
import { usageError, type Context } from '../context.ts';
import { clientOf } from '../remote/client.ts';
import type { NodeFlags } from '../remote/endpoints.ts';
import { keyInLine, oneLine, quoted, valueInLine } from '../escape.ts';
import type { Reporter } from '../report.ts';

export interface WatchFlags extends NodeFlags {
  readonly after?: string;
}

/** Streams decisions and events, one per line, until the process is interrupted. */
export async function watch(context: Context, flags: WatchFlags): Promise<number> {
  const from = flags.after === undefined ? undefined : positionAfter(flags.after);
  const client = clientOf(context, flags);
  const { report, environment } = context;
  const events = client.watch(from, { signal: environment.interrupted });
  try {
    for await (const item of events) {
      if (item.type === 'decision') printDecision(report, item);
      else if (item.type === 'gap') printGap(report, item.next);
      else printEvent(report, item.event);
    }
    return 0;
  } finally {
    client.close();
  }
}

function positionAfter(cursor: string): ResumePosition {
  const position = parseCursor(cursor);
  if (position !== null) return position;
  throw usageError('--after takes the cursor of a decision from watch --output json, or <epoch>-<index> such as 1-42.');
}

type Decision = Extract<WatchEvent, { type: 'decision' }>;

function printDecision(report: Reporter, decision: Decision): void {
  const { key, position, proposer, applied, checksum } = decision;
  const value = decision.value === null ? null : bytesToJson(decision.value);
  const resume =
    position.class === 'total-order'
      ? { cursor: formatCursor({ epoch: position.epoch, index: position.index + 1, checksum }) }
      : {};
  const line = lineOf(decision);
  report.item(
    { schemaVersion: 1, kind: 'decision', key, value, position, proposer, applied, ...resume },
    applied ? line : report.style.dim(`${line} (not applied)`),
  );
}

function lineOf({ key, value }: Decision): string {
  if (value === null) return `${keyInLine(key)} was deleted`;
  // A value without a key is always quoted, because it could otherwise imitate any line.
  return key === '' ? quoted(value) : `${keyInLine(key)} = ${valueInLine(value)}`;
}

function printGap(report: Reporter, { epoch, index }: ResumePosition): void {
  const text = `Some decisions were missed. The watch continues at epoch ${epoch}, decision ${index}.`;
  const event = { id: 'watch.gap', level: 'warn', text, facts: { epoch, index } };
  report.item({ schemaVersion: 1, kind: 'event', event }, report.style.yellow(text));
}

function printEvent(report: Reporter, event: unknown): void {
  const { id = '', text = '' } = Object(event) as { readonly id?: string; readonly text?: string };
  report.item({ schemaVersion: 1, kind: 'event', event }, report.style.dim(oneLine(`${id}: ${text}`)));
}
