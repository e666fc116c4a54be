import { writeFileSync } from 'node:fs';
import { cannotWrite, errorFrom } from '@hypersync/base';
import { uncheckedOffer } from '../configuration.ts';
import { absolute, type Context } from '../context.ts';
import { ownNode, remoteOf, type NodeFlags } from '../remote/endpoints.ts';
import { withInstallation } from '../installation.ts';
import { table } from '../report.ts';
import { describeUnits } from '../service/unit-report.ts';
import { locateNode } from './data-directory/locate.ts';

export interface BundleFlags extends NodeFlags {
  readonly out?: string;
}

/** The sections that hold a response of the node, each with the operation that returns it. */
const API_SECTIONS = [
  ['node', 'getInstallation'],
  ['cluster', 'getCluster'],
  ['cluster/mechanism', 'getMechanismInUse'],
  ['cluster/migration', 'getMigration'],
  ['cluster/activity', 'getActivity'],
  ['cluster/events', 'listEvents'],
] as const;

/** Fields that are always redacted. The sender reviews the rest before sharing the file. */
const REDACTED = new Set(['customer', 'serial', 'licenses', 'token', 'key']);
/** Matches the user info and query string of URLs, where trace collectors take their credentials. */
const URL_SECRETS = /(?<=\bhttps?:\/\/)[^\s/?#]*(?=@)|(?<=\bhttps?:\/\/[^\s?#]*\?)[^\s#]+/gi;

/**
 * Writes the configured, installed and running state to one readable file for support. Works without a license, a
 * responding node or a network, and uploads nothing.
 */
export async function supportBundle(context: Context, flags: BundleFlags): Promise<number> {
  const { environment, report } = context;
  const parts: readonly (readonly [name: string, take: () => unknown])[] = [
    ['machine', () => environment.machine],
    ['configuration', () => configurationOf(context, flags)],
    ['units', () => describeUnits(environment.env)],
    ['installation', () => installationOf(context)],
    ...API_SECTIONS.map(([name, id]) => [name, () => remoteOf(context, flags).call(id)] as const),
  ];
  // Collect concurrently, so that an unresponsive node costs only one timeout.
  const sections = Object.fromEntries(
    await Promise.all(parts.map(async ([name, take]) => [name, redacted(await collect(take))] as const)),
  );
  const at = new Date(environment.clock.now()).toISOString();
  const file = absolute(environment, flags.out ?? `hypersync-support-${at.slice(0, 19).replaceAll(':', '')}.json`);
  const text = `${JSON.stringify({ at, ...sections }, null, 2)}\n`;
  try {
    writeFileSync(file, text, { mode: 0o600, flag: 'wx' });
  } catch (cause) {
    throw cannotWrite(file, cause);
  }
  const contents = Object.entries(sections).map(([name, value]) => ({
    name,
    bytes: JSON.stringify(value ?? null).length,
  }));
  const rows = contents.map(({ name, bytes }) => [`  ${name}`, `${bytes} bytes`]);
  report.result(
    { schemaVersion: 1, kind: 'support-bundle', file, contents },
    `Wrote ${file}, a JSON file that you can review before sending it:\n${table(rows)}\nIt contains no private keys, tokens, stored values, licensee name or license serial number.`,
  );
  return 0;
}

/** Records a failure in place of the section, because it is often the reason for the support request. */
async function collect(take: () => unknown): Promise<unknown> {
  try {
    return await take();
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    return { missing: `${code}: ${message}` };
  }
}

/** Returns the configuration with the paths that the node's service uses. */
function configurationOf(context: Context, { config }: BundleFlags): unknown {
  const file = config === undefined ? {} : { config };
  return ownNode(context, file) && locateNode(context, file, uncheckedOffer(context)).configuration;
}

function installationOf(context: Context): Promise<unknown> {
  return withInstallation(context, undefined, async ({ generation, tier, runtimeVersion, mechanisms }) => ({
    generation,
    tier,
    runtimeVersion,
    mechanisms,
  }));
}

function redacted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(redacted);
  if (typeof value === 'string') return value.replaceAll(URL_SECRETS, 'redacted');
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, inner]) => [key, REDACTED.has(key) ? 'redacted' : redacted(inner)]);
  return Object.fromEntries(entries);
}
