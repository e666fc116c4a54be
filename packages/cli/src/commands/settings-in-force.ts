/** @file The settings with which a running cluster uses a mechanism, as `info` and `status` show them. */
import type { Setting } from '@hypersync/api/rest';
import { isHyperSyncError } from '@hypersync/base';
import type { Context } from '../context.ts';
import { namedApis, ownNode, remoteOf, type NodeFlags } from '../remote/endpoints.ts';
import { plain, table } from '../report.ts';
import { shellCommand } from '../shell-command.ts';

export interface InForce {
  readonly epoch: number;
  readonly settings: readonly Setting[];
}

/** `info` also works without a cluster, so it does not wait long for the node of this host. */
const LOCAL_TIMEOUT_MS = 3000;

/**
 * Asks the node named by the flags, or else that of this host. Returns null if there is none, or if its cluster runs
 * another mechanism.
 */
export async function askInForce(context: Context, flags: NodeFlags, id: string): Promise<InForce | null> {
  const isNamed = namedApis(context, flags) !== null || flags.config !== undefined;
  try {
    if (!isNamed && ownNode(context, flags) === null) return null;
    const remote = isNamed ? remoteOf(context, flags) : remoteOf(context, flags).withTimeout(LOCAL_TIMEOUT_MS);
    const { mechanism, epoch, settings } = await remote.call('getMechanismInUse');
    return mechanism === id && settings !== undefined ? { epoch, settings } : null;
  } catch (thrown) {
    if (flags.api !== undefined || !isHyperSyncError(thrown)) throw thrown;
    context.report.note(plain(`The values in force are not shown. ${thrown.code}: ${thrown.message}`));
    return null;
  }
}

/** Formats the settings with which a mechanism runs, and the source of each value. */
export function inForceText(id: string, { epoch, settings }: InForce): string {
  const rows = settings.map((one) => [`  ${one.name}`, valueText(one.value), sourceText(one)].map(plain));
  const chosen = settings.find(({ source }) => source === 'operator');
  return [
    `Settings in force in epoch ${epoch}`,
    table(rows),
    ...(chosen === undefined ? [] : [`To return one to its default, run: ${plain(resetCommand(id, [chosen]))}`]),
  ].join('\n');
}

/** Says which defaults the cluster has yet to apply, and what the plugin objects to. */
export function settingsLines(id: string, pending: readonly Setting[], problem: string | null): readonly string[] {
  const changes = pending.map((one) => `${one.name} ${valueText(one.value)} -> ${valueText(one.default)}`);
  const lines =
    pending.length === 0 ? [] : [`This node's release has other defaults for ${id}: ${changes.join(', ')}.`];
  if (problem !== null)
    lines.push(
      problem,
      `Change the setting, or reset it with null, in hypersync migrate start --to ${id} --protocol-config JSON.`,
    );
  else if (pending.length > 0)
    lines.push(
      `The cluster applies them when all members are up and have them, unless that drops data. To apply them yourself, run: ${resetCommand(id, pending)}`,
    );
  return lines.map(plain);
}

function sourceText({ source, value, default: installed }: Setting): string {
  const other = installed === null ? 'has no default' : `has the default ${valueText(installed)}`;
  if (source === 'operator') return `chosen by the operator; this release ${other}`;
  if (value === installed) return "the vendor's default";
  return `${value === null ? 'left to the plugin' : 'the default of another release'}; this release ${other}`;
}

const valueText = (value: Setting['value']): string => (value === null ? 'none' : JSON.stringify(value));

function resetCommand(id: string, settings: readonly Setting[]): string {
  const protocolConfig = JSON.stringify(Object.fromEntries(settings.map(({ name }) => [name, null])));
  return shellCommand(['migrate', 'start'], { to: id, protocolConfig });
}
