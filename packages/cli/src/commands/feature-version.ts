import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { FEATURE_VERSION } from '@hypersync/host';
import type { AuthorizerFlags } from '../remote/authorizers.ts';
import type { Context } from '../context.ts';
import { remoteOf } from '../remote/endpoints.ts';
import { changeEpoch } from '../remote/epoch-change.ts';
import type { Remote } from '../remote/remote.ts';
import { plain } from '../report.ts';

export interface FeatureVersionFlags extends AuthorizerFlags {
  readonly yes?: boolean;
  readonly allowWeaker?: boolean;
}

interface InUse {
  readonly mechanism: string;
  readonly epoch: number;
  /** Nodes of release 0.1.0 do not report it. */
  readonly featureVersion?: number;
}

interface Readiness {
  /** The kind of the plan. A raise keeps the mechanism, so it is `refused` only if that cannot end an epoch. */
  readonly kind?: 'direct' | 'consent' | 'refused';
  /** Why each member is not ready, worded to follow its name. */
  readonly problems: Readonly<Record<string, string>>;
  /** What prevents the raise; null if nothing does. */
  readonly reason: string | null;
}

const READY: Readiness = { problems: {}, reason: null };
const CONSEQUENCE = 'This cannot be undone: afterwards, no member can be rolled back to a release before 0.5.0.';
const NO_EPOCH_END_REMEDY =
  'A raise starts a new epoch. Ask your vendor for a build of the mechanism that can end one.';
/** What each feature version adds, worded to follow its number. */
const ADDITIONS: ReadonlyMap<number, string> = new Map([
  [2, 'keeps the state on disk, and adds revisions, transactions, leases and key watches'],
  [
    3,
    'recognizes a retry whose result is gone, keeps the remaining time of leases, frees disk space when idle, and serves Byzantine reads without a log entry',
  ],
  [4, 'adds cluster IDs, lets members rejoin after losing their data, and revokes certificates'],
  [5, 'applies the cap of proof-of-stake to changes of the cluster, snapshots and certificates'],
]);

/** Shows the cluster feature version and whether it can be raised. The action `raise` raises it to the newest. */
export async function featureVersion(
  context: Context,
  flags: FeatureVersionFlags,
  action: 'show' | 'raise',
): Promise<number> {
  const remote = remoteOf(context, flags);
  const inUse = await remote.request<InUse>('GET', '/v1/cluster/mechanism');
  const { mechanism, epoch, featureVersion: current = 1 } = inUse;
  const print = (version: number, { problems, reason }: Readiness, text: string): number => {
    const facts = { featureVersion: version, newest: FEATURE_VERSION, changed: version !== current, problems, reason };
    context.report.result({ schemaVersion: 1, kind: 'feature-version', ...facts }, text);
    return 0;
  };
  if (current >= FEATURE_VERSION)
    return print(current, READY, `The cluster is at feature version ${current}, the newest.`);
  const readiness = await readinessOf(remote, inUse);
  if (action === 'show') return print(current, readiness, readinessText(current, readiness));
  if (readiness.reason !== null)
    throw new HyperSyncError(codes.migrationNotPossible, `The feature version cannot be raised: ${readiness.reason}.`, {
      hint: `${remedyFor(readiness)} Nothing has changed.`,
    });
  if (flags.yes !== true)
    throw new HyperSyncError(
      codes.confirmationRequired,
      `Every member is ready for feature version ${FEATURE_VERSION}. ${CONSEQUENCE} Nothing has changed yet.`,
      { hint: 'Save a backup with hypersync snapshot save FILE, then repeat this command with --yes.' },
    );
  const { allowWeaker } = flags;
  const change = { words: ['feature-version', 'raise'], flags: { yes: true, allowWeaker } };
  const target = { mechanism, fromEpoch: epoch, featureVersion: FEATURE_VERSION };
  await changeEpoch(context, flags, change, allowWeaker === true ? { ...target, allowWeaker } : target);
  return print(FEATURE_VERSION, READY, `The cluster is now at feature version ${FEATURE_VERSION}.`);
}

/** Has every member run its preflight checks for the newest feature version. */
async function readinessOf(remote: Remote, { mechanism, featureVersion: current }: InUse): Promise<Readiness> {
  if (current === undefined) return outdatedNode(remote);
  try {
    return await remote.request('POST', '/v1/cluster/migration/plan', { mechanism, featureVersion: FEATURE_VERSION });
  } catch (error) {
    // The version is the only setting in the request that a node can find invalid.
    if (isHyperSyncError(error) && error.code === codes.invalidConfiguration) return outdatedNode(remote);
    throw error;
  }
}

/** Returns the readiness of a cluster whose answering node does not know the newest feature version. */
async function outdatedNode(remote: Remote): Promise<Readiness> {
  const { node } = await remote.request<{ readonly node: string }>('GET', '/v1/cluster');
  const problem = `runs a release that does not support feature version ${FEATURE_VERSION}, and cannot check the other members`;
  return { problems: { [node]: problem }, reason: `Node "${node}" ${problem}` };
}

function remedyFor({ kind, problems }: Readiness): string {
  if (kind === 'refused') return NO_EPOCH_END_REMEDY;
  if (Object.keys(problems).length === 0) return 'Resolve the problem given in the message.';
  return 'Upgrade and start every member, and remove those that are permanently lost.';
}

function readinessText(current: number, { kind, problems, reason }: Readiness): string {
  const additions = [...ADDITIONS].flatMap(([version, what]) =>
    version > current ? `Version ${version} ${what}.` : [],
  );
  const head = [`The cluster is at feature version ${current}.`, ...additions].join('\n');
  if (reason === null)
    return `${head}\nEvery member is ready. ${CONSEQUENCE}\nTo raise it, run: hypersync feature-version raise --yes`;
  if (kind === 'refused') return [head, plain(`It cannot be raised: ${reason}.`), NO_EPOCH_END_REMEDY].join('\n');
  const members = Object.entries(problems).map(([id, why]) => plain(`  node "${id}" ${why}`));
  const obstacle = members.length === 0 ? [plain(`${reason}.`)] : ['These members are not ready:', ...members];
  return [head, 'It cannot be raised yet.', ...obstacle].join('\n');
}
