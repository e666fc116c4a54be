import { ERRORS } from '@hypersync/base';
import { replayNode, verifyAudit, type Decided, type ReplayedCall } from '@hypersync/host';
import { absolute, whole, wrongUsage, type Context } from '../context.ts';
import { dataDirOf } from '../data-folder.ts';
import { ownNode } from '../endpoints.ts';
import { withInstallation } from '../installation.ts';
import { plain } from '../report.ts';

export interface RecordFlags {
  readonly config?: string;
}

/** The folder that was named, or that of the node on this host. */
function folderOf(context: Context, flags: RecordFlags, folder: string | undefined): string {
  if (folder !== undefined) return absolute(context.environment, folder);
  const configuration = ownNode(context, flags);
  if (configuration !== null) return dataDirOf(context, configuration);
  throw wrongUsage('Whose? Name the data folder of a node, or its configuration with --config.');
}

export interface AuditFlags extends RecordFlags {
  readonly head?: string;
}

/** Reads the whole audit log of a node; fails where an entry was changed, removed or added. */
export async function audit(context: Context, flags: AuditFlags, [action, folder]: readonly string[]): Promise<number> {
  if (action !== 'verify') throw wrongUsage('audit verify is all that can be done with it.');
  const directory = `${folderOf(context, flags, folder)}/audit`;
  const known = headOf(flags.head);
  const summary = await verifyAudit(directory, known === undefined ? {} : { known });
  const { entries, first, head, from, to, decisions, torn } = summary;
  const cut = torn === 0 ? '' : `\nA crash tore ${torn} lines; nothing had been said of them.`;
  const absent =
    first <= 1 ? '' : `\nEntries 1 to ${first - 1} are not here: unless they were archived, somebody removed them.`;
  const text = `${entries} entries from ${from ?? '-'} to ${to ?? '-'}, ${decisions} decisions: nothing was changed.
Head ${head.number}:${head.hash}. Written down elsewhere, it shows later that nothing was cut off (--head).${absent}${cut}`;
  context.report.result({ schemaVersion: 1, kind: 'audit', directory, ...summary }, text);
  return 0;
}

function headOf(text: string | undefined): { readonly number: number; readonly hash: string } | undefined {
  if (text === undefined) return undefined;
  const [, number, hash] = /^(\d{1,15}):([0-9a-f]{64})$/.exec(text) ?? [];
  if (hash === undefined) throw wrongUsage('--head: number:hash, as audit verify prints it.');
  return { number: Number(number), hash };
}

export interface ReplayFlags extends RecordFlags {
  readonly epoch?: string;
}

/**
 * Asks the installed plugin again what nodes asked it, and tells the story. Fails where an answer is another one, breaks a promise of the interface, or
 * contradicts what another of these nodes decided.
 */
export async function replay(context: Context, flags: ReplayFlags, folders: readonly string[]): Promise<number> {
  const { report } = context;
  const dataDirs = folders.length === 0 ? [undefined] : folders;
  const epoch = flags.epoch === undefined ? {} : { epoch: whole(flags.epoch, '--epoch', { most: 1e9 }) };
  return withInstallation(context, undefined, async (host) => {
    const counts = { same: 0, different: 0, unchecked: 0 };
    const decided: Decided = new Map();
    let broken = 0;
    for (const folder of dataDirs) {
      const dataDir = folderOf(context, flags, folder);
      if (folders.length > 1) report.note(`What ${dataDir} holds:`);
      for await (const call of replayNode({ host, dataDir, decided, ...epoch })) {
        if (context.environment.interrupted.aborted) break;
        counts[call.verdict]++;
        broken += call.broken.length;
        report.item({ schemaVersion: 1, kind: 'replayed', dataDir, ...call }, replayedText(context, call));
      }
    }
    const { same, different, unchecked } = counts;
    report.note(`${same} answers are the same, ${different} differ, ${unchecked} could not be compared.`);
    report.note(broken === 0 ? 'No promise is broken.' : `Promises are broken: ${broken}.`);
    // The same questions have one answer, or the plugin has a bug.
    return different === 0 && broken === 0 ? 0 : ERRORS['HS-2009'].exit;
  });
}

function replayedText({ report: { style } }: Context, { now, verdict, story, broken }: ReplayedCall): string {
  const time = style.dim(`${(now / 1e6).toFixed(6)} s`);
  const marks = verdict === 'different' ? ['answered differently', ...broken] : broken;
  return [...marks.map((mark) => style.red(plain(mark))), ...story.map((line) => `${time} ${plain(line)}`)]
    .map((line) => `${line}\n`)
    .join('');
}
