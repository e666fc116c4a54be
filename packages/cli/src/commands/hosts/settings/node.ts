/** @file Carries over the operator's changes to node.yaml, and the files that it names. */
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { codes, HyperSyncError, isHyperSyncError, toUtf8 } from '@hypersync/base';
import { anyText, isObject, nullable, record } from '@hypersync/base/shape';
import { formatAddress, isLoopback, parseAddress } from '@hypersync/network';
import { readTokens } from '@hypersync/server/configuration';
import { readNodeConfiguration, type NodeConfiguration } from '@hypersync/settings';
import { uncheckedOffer } from '../../../configuration.ts';
import type { Context } from '../../../context.ts';
import { listenAddressesOf, type HostNode } from '../host-node.ts';
import { readConsensus, sectionOf, withSetting, type Section } from './configuration-file.ts';
import { MULTI_SIGNATURES, writeMemberKeys } from './keys.ts';
import { readNodeFile, type Attempt } from './read-file.ts';

export interface SavedNode {
  /** The peer address of the old host. */
  readonly address: string;
  readonly consensus: Section;
  /** The contents of the files; null for one that is not configured or could not be read. */
  readonly tokens: string | null;
  readonly policy: string | null;
  readonly members: string | null;
}

/** The check of a host's saved node settings. */
export const SAVED_NODE = record<SavedNode>({
  address: anyText,
  consensus: isObject,
  tokens: nullable(anyText),
  policy: nullable(anyText),
  members: nullable(anyText),
});

/** The settings that a host gets from its join, or that only the founding of a cluster uses. */
const FROM_JOIN = new Set([
  'node_id',
  'peers',
  'join',
  'refound',
  'explicit_policy',
  'feature_version',
  'governance',
  'type',
  'tls_enabled',
]);
/** No path is taken over. The files get fixed names in the node's folder. */
const PATH = /_(file|dir)$/;
const POLICY_FILE = 'policy.yaml';

/** Collects the node's settings for a host that replaces it. Returns null if `node.yaml` cannot be read. */
export function captureNode(node: HostNode, attempt: Attempt): SavedNode | null {
  const consensus = attempt('node.yaml', (): Section => ({ ...readConsensus(node), peers: [] }));
  if (consensus === null) return null;
  const content = (section: string, key: string): string | null => {
    const name = sectionOf(consensus, section)[key];
    if (typeof name !== 'string') return null;
    return attempt(`The file of ${section}.${key}`, () => {
      const text = readNodeFile(node, name);
      if (text.includes('PRIVATE KEY-----'))
        throw new HyperSyncError(codes.invalidConfiguration, 'It holds a private key.');
      return text;
    });
  };
  return {
    address: node.enrollment.address,
    consensus,
    policy: content('security', 'access_policy_file'),
    tokens: content('security', 'api_tokens_file'),
    members: content('multi_signatures', 'members_file'),
  };
}

/** Takes over each setting with which the node's configuration stays valid, and returns notes about the others. */
export async function applyNode(
  context: Context,
  node: HostNode,
  saved: SavedNode,
  scope: 'replacement' | 'newcomer',
): Promise<readonly string[]> {
  const draft = new Draft(context, node);
  if (saved.consensus['multi_signatures'] !== undefined) {
    if (!(await draft.take('The members file', () => writeMemberKeys(node, saved.members ?? ''))))
      writeMemberKeys(node, '');
    draft.set('multi_signatures', MULTI_SIGNATURES);
  }
  if (scope === 'replacement') {
    await takeDirectories(draft, node, saved);
    await takeAccessFiles(draft, node, saved);
    await takeValues(draft, node, saved);
  }
  node.write('node.yaml', draft.text);
  return draft.notes;
}

/** A node.yaml that is valid after every change. */
class Draft {
  readonly notes: string[] = [];
  text: string;
  readonly #context: Context;
  readonly #path: string;

  constructor(context: Context, node: HostNode) {
    this.text = readNodeFile(node, 'node.yaml');
    this.#context = context;
    this.#path = node.configuration;
  }

  /** @throws HS-1007 if the result would be invalid. */
  set(key: string, value: unknown): void {
    const text = withSetting(this.text, key, value);
    this.parse(text);
    this.text = text;
  }

  parse(text = this.text): NodeConfiguration {
    const sources = { file: { path: this.#path, bytes: toUtf8(text) }, environment: {}, flags: {}, cwd: '/' };
    return readNodeConfiguration(sources, uncheckedOffer(this.#context));
  }

  /** Runs a step. Returns false, and adds a note, if it is refused. */
  async take(what: string, step: () => unknown): Promise<boolean> {
    try {
      await step();
      return true;
    } catch (thrown) {
      if (!isHyperSyncError(thrown)) throw thrown;
      this.notes.push(`${what} was not taken over. ${thrown.message}`);
      return false;
    }
  }
}

async function takeDirectories(draft: Draft, node: HostNode, { consensus }: SavedNode): Promise<void> {
  const audit = sectionOf(consensus, 'audit');
  if (audit['checkpoint_key_file'] !== undefined)
    await draft.take('The signing of audit checkpoints', () => {
      node.createAuditKey();
      draft.set('audit', { checkpoint_key_file: 'audit.key', checkpoint_dir: node.checkpointDir });
    });
  const directories = {
    'audit.checkpoint_dir': audit['checkpoint_dir'],
    'personal_data.key_dir': sectionOf(consensus, 'personal_data')['key_dir'],
  };
  for (const [name, path] of Object.entries(directories))
    if (typeof path === 'string' && !path.startsWith(`${String(consensus['data_dir'])}/`))
      draft.notes.push(`The old host had ${name}: ${path}. This host uses a folder in ${node.dataDir} instead.`);
}

async function takeAccessFiles(draft: Draft, node: HostNode, { tokens, policy }: SavedNode): Promise<void> {
  if (tokens !== null) {
    node.write('api.tokens', tokens);
    if (!(await draft.take('The token file', () => readTokens(draft.parse())))) node.write('api.tokens', '');
  }
  if (policy !== null)
    await draft.take('The access policy file', async () => {
      node.write(POLICY_FILE, policy);
      const { readPolicy } = await import('@hypersync/server/policy');
      await readPolicy(node.path(POLICY_FILE));
      draft.set('security', { access_policy_file: POLICY_FILE });
    });
}

async function takeValues(draft: Draft, node: HostNode, { address, consensus }: SavedNode): Promise<void> {
  const carried = (section: Section) =>
    Object.entries(section).filter(([key]) => !FROM_JOIN.has(key) && !PATH.test(key));
  const own = readConsensus(node);
  const isSameMechanism = sectionOf(consensus, 'protocol')['type'] === sectionOf(own, 'protocol')['type'];
  // Sorting puts etcd_address before the settings that need it.
  const isAddress = (key: string): number => Number(key.endsWith('_address'));
  const settings = carried(consensus).toSorted(([a], [b]) => isAddress(b) - isAddress(a) || a.localeCompare(b, 'en'));
  for (const [key, value] of settings)
    await draft.take(`The setting ${key}`, () => {
      if (isObject(value)) {
        const entries = carried(value).filter(([name]) => name !== 'config' || isSameMechanism);
        if (entries.length > 0) draft.set(key, Object.fromEntries(entries));
      } else if (!key.endsWith('_address')) draft.set(key, value);
      else if (!Object.values(listenAddressesOf(address)).includes(String(value)))
        draft.set(key, movedAddress(key, String(value), address, node.enrollment.address));
    });
}

/** Returns what an address of the old host becomes on the new one. `from` and `to` are their peer addresses. */
function movedAddress(key: string, value: string, from: string, to: string): string {
  if (value === 'off') return value;
  const [given, before, after] = [parseAddress(value), parseAddress(from), parseAddress(to)];
  const host = given.host === before.host ? after.host : given.host;
  // The other members expect these two at fixed distances from the peer port.
  const port = ['bind_address', 'api_address'].includes(key) ? given.port - before.port + after.port : given.port;
  const interfaces = Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address));
  const isLocal =
    isLoopback(host) || (isIP(host) === 0 ? [after.host] : ['::', '0.0.0.0', ...interfaces]).includes(host);
  if (isLocal || key === 'etcd_advertised_address') return formatAddress({ host, port });
  throw new HyperSyncError(codes.invalidConfiguration, `This host does not have the address ${host}.`);
}
