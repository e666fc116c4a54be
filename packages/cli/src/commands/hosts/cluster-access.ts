/** @file How the issuer asks and changes its cluster, through the members' REST APIs. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { count, list, record } from '@hypersync/base/shape';
import { MEMBER, type ClusterAccess, type ClusterView, type Member } from '@hypersync/enrollment';
import { apiAddressOf } from '@hypersync/enrollment/ports';
import { DEFAULT_SECURITY, securityDigest } from '@hypersync/host';
import { isLoopback, parseAddress, splitAddress, type Credentials } from '@hypersync/network';
import { activeCatalog } from '../../catalog.ts';
import type { Context } from '../../context.ts';
import { askAuthorizers } from '../../remote/authorizers.ts';
import { JoinMonitor } from '../../remote/join-progress.ts';
import { Remote } from '../../remote/remote.ts';
import { readSecurity } from '../access/change.ts';
import { installedRelease } from './release.ts';

const ANSWER_MS = 4000;

const LISTED = record<Pick<ClusterView, 'epoch' | 'members'>>({ epoch: count, members: list(MEMBER) });

interface Installation {
  readonly tier: string;
  readonly release: number;
  readonly maxNodes: number;
}

interface Contact {
  readonly id: string;
  readonly api: Remote;
}

export function clusterAccess(context: Context, root: string, credentials: () => Credentials): ClusterAccess {
  /** The member on this host comes first. */
  const contactsOf = (members: readonly Member[]): readonly Contact[] => {
    const shared = { token: null, credentials: credentials(), interrupted: context.environment.interrupted };
    const distance = ({ address }: Member): number => Number(!isLoopback(parseAddress(address).host));
    return members
      .filter(({ address }) => splitAddress(address) !== null)
      .toSorted((a, b) => distance(a) - distance(b))
      .map(({ id, address }) => ({ id, api: new Remote({ ...shared, api: `https://${apiAddressOf(address)}` }) }));
  };
  const installation = async (known: readonly Member[]): Promise<Installation> =>
    (await askAll(contactsOf(known), (api) => api.request<Installation>('GET', '/v1/node')))[0]!.answer;
  return {
    view: (known) => readView(context, contactsOf(known)),
    async release(known) {
      const own = installedRelease(root);
      const { tier, release } = known.length === 0 ? own : await installation(known);
      return { ...own, tier, release };
    },
    async checkSize(known, size) {
      const { maxNodes } = await installation(known);
      if (maxNodes === 0 || size <= maxNodes) return;
      throw new HyperSyncError(
        codes.nodeLimitExceeded,
        `The cluster is full: its license and tier allow ${maxNodes} members.`,
        { hint: 'Remove a member, or get a license for more nodes and run hyper-install license FILE on each member.' },
      );
    },
    async requiredKeys(known) {
      const { settings } = (await askAll(contactsOf(known), readSecurity))[0]!.answer;
      return { auditCheckpoints: settings.audit.checkpoints, multiSignatures: settings.multiSignatures };
    },
    add: (view, member, onProgress) =>
      add(contactsOf(view.members.filter(({ id }) => view.up.includes(id))), view, member, onProgress),
  };
}

/** Returns the answers of those members that give one, in the order of the contacts. */
async function askAll<T>(
  contacts: readonly Contact[],
  ask: (api: Remote) => Promise<T>,
): Promise<readonly { readonly id: string; readonly answer: T }[]> {
  const results = await Promise.allSettled(
    contacts.map(async ({ id, api }) => ({ id, answer: await ask(api.withTimeout(ANSWER_MS)) })),
  );
  const answers = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  if (answers.length > 0) return answers;
  const errors = results.map((result) => errorFrom((result as PromiseRejectedResult).reason));
  const denial = errors.find(({ code }) => code === codes.apiForbidden);
  if (denial !== undefined)
    throw new HyperSyncError(denial.code, `The cluster's access policy denies the issuer. ${denial.message}`, {
      hint: 'Add "issuer: {}" to the principals of the policy, and run hypersync access apply.',
    });
  throw new HyperSyncError(codes.connectionLost, `No member answers the issuer. ${errors[0]?.message ?? ''}`, {
    hint: 'Run hypersync status on a member, and repeat the command once the cluster is ready.',
  });
}

/** Takes the newest view. Under Byzantine faults, it takes the one that most members report. */
async function readView(context: Context, contacts: readonly Contact[]): Promise<ClusterView> {
  const answers = await askAll(contacts, async (api) => {
    const [listed, { mechanism }] = await Promise.all([
      api.request<unknown>('GET', '/v1/cluster/members'),
      api.request<{ readonly mechanism: string }>('GET', '/v1/cluster/mechanism'),
    ]);
    if (!LISTED(listed))
      throw new HyperSyncError(codes.connectionLost, `${api.address} lists its members without keys.`);
    const members = listed.members.map(({ id, address, publicKey }) => ({ id, address, publicKey }));
    return { epoch: listed.epoch, mechanism, members };
  });
  const views = answers.map(({ answer }) => answer).toSorted((a, b) => b.epoch - a.epoch);
  const byContent = Map.groupBy(views, ({ epoch, mechanism, members }) =>
    JSON.stringify([epoch, mechanism, members.map(({ id, publicKey }) => [id, publicKey])]),
  );
  const commonest = [...byContent.values()].toSorted((a, b) => b.length - a.length)[0]![0]!;
  const facts = activeCatalog(context).mechanisms.find(({ id }) => id === commonest.mechanism);
  const view = facts?.capabilities.faults === 'crash' ? views[0]! : commonest;
  return { ...view, up: answers.map(({ id }) => id) };
}

async function add(
  contacts: readonly Contact[],
  { mechanism, members }: ClusterView,
  member: Member,
  onProgress: (message: string) => void,
): Promise<void> {
  const all = contacts.map(({ api }) => api);
  const first = all[0]!;
  const target = { mechanism, members: [...members.map(({ id }) => ({ id, address: '' })), member] };
  const plan = await first.request<{ askers: number; from: { epoch: number } }>(
    'POST',
    '/v1/cluster/migration/plan',
    target,
  );
  const asked = plan.askers > 1 ? all : [first];
  const fromEpoch = (await adoptSettings(asked)) ?? plan.from.epoch;

  using monitor = new JoinMonitor(first, onProgress);
  await askAuthorizers(asked, (api) =>
    api.waitingWhile(() => monitor.isWorking).request('POST', '/v1/cluster/migration', { ...target, fromEpoch }),
  );
}

/**
 * Security settings in the members' files would not reach the new member, so the cluster takes them over.
 * @returns The epoch that this has started; null if there was no need.
 */
async function adoptSettings(asked: readonly Remote[]): Promise<number | null> {
  const { source, settings } = await readSecurity(asked[0]!);
  if (source === 'cluster' || securityDigest(settings) === securityDigest(DEFAULT_SECURITY)) return null;
  const { epoch } = await askAuthorizers(asked, (api) =>
    api.request<{ readonly epoch: number }>('POST', '/v1/cluster/security', { settings: {}, replaces: null }),
  );
  return epoch;
}
