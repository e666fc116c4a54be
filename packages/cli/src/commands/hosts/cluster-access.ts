/** @file How the issuer asks and changes its cluster, through the members' REST APIs. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Installation, Members, MigrationTarget } from '@hypersync/api/rest';
import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { count, list, number, record } from '@hypersync/base/shape';
import {
  chooseView,
  type Admission,
  MEMBER,
  type ClusterAccess,
  type ClusterView,
  type Member,
} from '@hypersync/enrollment';
import { apiAddressOf, probe } from '@hypersync/enrollment/ports';
import { DEFAULT_SECURITY, securityDigest } from '@hypersync/host';
import { isLoopback, splitAddress, type Credentials } from '@hypersync/network';
import { activeCatalog } from '../../catalog.ts';
import type { Context } from '../../context.ts';
import { askAuthorizers } from '../../remote/authorizers.ts';
import { readCredentialRecord } from '../../remote/credential-record.ts';
import { JoinMonitor } from '../../remote/join-progress.ts';
import { Remote } from '../../remote/remote.ts';
import { readSecurity } from '../access/change.ts';
import { installedRelease } from './release.ts';

const ANSWER_MS = 4000;
/** A node loads changed certificates within two seconds. */
const RELOAD_MS = 8000;
/** While a member is down, as it is at every replacement, a mechanism may need longer than one request waits. */
const ADMISSION_ATTEMPTS = 4;

/** The issuer stores the members that a node lists, so it validates them. */
const LISTED = record<Pick<ClusterView, 'epoch' | 'members'> & Pick<Members, 'mayStillFail'>>({
  epoch: count,
  mayStillFail: number,
  members: list(MEMBER),
});

interface Contact {
  readonly member: Member;
  readonly api: Remote;
}

/** The member on this host is asked first. */
const distance = ({ address }: Member): number => Number(!isLoopback(splitAddress(address)?.host ?? ''));

/** Creates the issuer's access to the REST APIs of the members. */
export function clusterAccess(context: Context, root: string, credentials: () => Credentials): ClusterAccess {
  const contactsOf = (members: readonly Member[], own = credentials()): readonly Contact[] => {
    const shared = { token: null, credentials: own, interrupted: context.environment.interrupted };
    return members
      .filter(({ address }) => splitAddress(address) !== null)
      .map((member) => ({ member, api: new Remote({ ...shared, api: `https://${apiAddressOf(member.address)}` }) }));
  };
  const installation = async (known: readonly Member[]): Promise<Installation> =>
    (await askAll(contactsOf(known), (api) => api.call('getInstallation')))[0]!.answer;
  return {
    view: (known) => readView(context, contactsOf(known.toSorted((a, b) => distance(a) - distance(b)))),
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
        {
          hint: 'To replace a member, use an invitation from sudo hypersync invite --replace NAME. To grow, get a license for more nodes, and run sudo hyper-install license FILE on each member.',
        },
      );
    },
    async requiredKeys(known) {
      const { settings } = (await askAll(contactsOf(known), readSecurity))[0]!.answer;
      return { auditCheckpoints: settings.audit.checkpoints, multiSignatures: settings.multiSignatures };
    },
    add(view, member, onProgress, keys = []) {
      const others = view.up.flatMap((name) => view.members.filter(({ id }) => id === name && id !== member.id));
      return add(contactsOf(others), view, { member, keys, onProgress });
    },
    async record(known, { mechanism }, keys) {
      const contacts = contactsOf(known);
      const target = { mechanism, credentials: keys };
      const { asked, reason } = await planWith(contacts, target);
      // A request that is bound to fail would raise the alert for failed migrations at every attempt.
      if (reason !== null) throw new HyperSyncError(codes.migrationNotPossible, `${reason}.`);
      await askAuthorizers(asked, (api) => api.call('startMigration', { body: target }));
    },
    async refuses(member, own) {
      const [contact] = contactsOf([member], own);
      for (const deadline = performance.now() + RELOAD_MS; performance.now() < deadline; await delay(200)) {
        if (contact === undefined || (await probe(apiAddressOf(member.address))).kind !== 'open') return false;
        if (await authenticates(contact.api)) return false;
      }
      return true;
    },
  };
}

async function authenticates(api: Remote): Promise<boolean> {
  try {
    await api.withTimeout(ANSWER_MS).call('getInstallation');
    return true;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return thrown.code === codes.apiForbidden;
  }
}

/** Returns the answers of those members that give one, in the order of the contacts. */
async function askAll<T>(
  contacts: readonly Contact[],
  ask: (api: Remote) => Promise<T>,
): Promise<readonly { readonly member: Member; readonly answer: T }[]> {
  const results = await Promise.allSettled(
    contacts.map(async ({ member, api }) => ({ member, answer: await api.withTimeout(ANSWER_MS).withConnection(ask) })),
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

async function readView(context: Context, contacts: readonly Contact[]): Promise<ClusterView> {
  const answers = await askAll(contacts, async (api) => {
    const listed: unknown = await api.call('listMembers');
    const { mechanism } = await api.call('getMechanismInUse');
    const { keys, revoked, isFull = false } = await readCredentialRecord(api);
    if (!LISTED(listed))
      throw new HyperSyncError(codes.connectionLost, `${api.address} lists its members without keys.`);
    const members = listed.members.map(({ id, address, publicKey }) => ({ id, address, publicKey }));
    return { epoch: listed.epoch, mechanism, members, hasQuorum: listed.mayStillFail >= 0, keys, revoked, isFull };
  });
  const trustsOne = (mechanism: string): boolean =>
    activeCatalog(context).mechanisms.find(({ id }) => id === mechanism)?.capabilities.faults === 'crash';
  return chooseView(answers, trustsOne);
}

interface Plan {
  /** The members that must each receive the request. */
  readonly asked: readonly Remote[];
  readonly epoch: number;
  /** Why the change is not possible; null if it is. */
  readonly reason: string | null;
}

async function planWith(contacts: readonly Contact[], target: MigrationTarget): Promise<Plan> {
  const all = contacts.map(({ api }) => api);
  if (all.length === 0) throw new HyperSyncError(codes.connectionLost, 'No other member answers the issuer.');
  const { askers, from, reason } = await all[0]!.call('planMigration', { body: target });
  // Such a request could only time out. A new CA's issuer meets this until enough members trust it.
  if (all.length < askers)
    throw new HyperSyncError(
      codes.tooFewAuthorizers,
      `A change must be authorized by ${askers} members, and the issuer reaches ${all.length}.`,
      {
        hint: "Start the members that are down, and take the steps that sudo hypersync issuer status prints on the issuer's host.",
      },
    );
  return { asked: askers > 1 ? all : all.slice(0, 1), epoch: from.epoch, reason };
}

async function add(
  contacts: readonly Contact[],
  view: ClusterView,
  { member, keys, onProgress }: Admission,
): Promise<void> {
  const { id, address } = member;
  const predecessor = view.members.find((other) => other.id === id);
  const others = view.members.filter((other) => other !== predecessor).map((other) => ({ id: other.id, address: '' }));
  const target = {
    mechanism: view.mechanism,
    members: [...others, predecessor === undefined ? member : { ...member, address: '' }],
    credentials: keys,
    // The only loss is that of the writes which the old host has not passed on.
    ...(predecessor !== undefined && { replaces: [id], allowWeaker: true }),
    ...(predecessor !== undefined && predecessor.address !== address && { addresses: { [id]: address } }),
  };
  const { asked, epoch } = await planWith(contacts, target);
  // A replacement gets its predecessor's files, and some mechanisms cannot start another epoch before it has joined.
  const fromEpoch = (predecessor === undefined ? await adoptSettings(asked) : null) ?? epoch;

  using monitor = new JoinMonitor(asked[0]!, onProgress);
  const request = (api: Remote): Promise<unknown> =>
    api.waitingWhile(() => monitor.isWorking).call('startMigration', { body: { ...target, fromEpoch } });
  for (let attempt = 1; ; attempt++) {
    try {
      await askAuthorizers(asked, request);
      return;
    } catch (thrown) {
      if (attempt === ADMISSION_ATTEMPTS || errorFrom(thrown).details['isRepeatable'] !== true) throw thrown;
      onProgress('The members are still deciding on this host.');
    }
  }
}

/**
 * Security settings in the members' files would not reach the new member, so the cluster takes them over.
 * @returns The epoch that this has started; null if there was no need.
 */
async function adoptSettings(asked: readonly Remote[]): Promise<number | null> {
  const { source, settings } = await readSecurity(asked[0]!);
  if (source === 'cluster' || securityDigest(settings) === securityDigest(DEFAULT_SECURITY)) return null;
  const { epoch } = await askAuthorizers(asked, (api) =>
    api.call('changeSecuritySettings', { body: { settings: {}, replaces: null } }),
  );
  return epoch;
}
