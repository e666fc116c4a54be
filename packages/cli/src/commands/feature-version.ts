import type { CurrentMechanism, MigrationPlan } from '@hypersync/api/rest';
import { codes, HyperSyncError } from '@hypersync/base';
import { FEATURE_VERSION } from '@hypersync/host';
import type { AuthorizerFlags } from '../remote/authorizers.ts';
import type { Context } from '../context.ts';
import { remoteOf } from '../remote/endpoints.ts';
import { changeEpoch, reportDryRun } from '../remote/epoch-change.ts';
import { plain } from '../report.ts';

export interface FeatureVersionFlags extends AuthorizerFlags {
  readonly yes?: boolean;
  readonly allowWeaker?: boolean;
}

/** What a raise changes. */
interface Raise {
  readonly target: { readonly mechanism: string; readonly featureVersion: number; readonly format?: number };
  /** The versions that rise, as a noun phrase. */
  readonly subject: string;
  readonly consequence: string;
}

/**
 * Whether the members are ready for a raise. A raise keeps the mechanism, so its kind is `refused` only if the
 * mechanism cannot end an epoch.
 */
type Readiness = Pick<MigrationPlan, 'problems' | 'reason'> & Partial<Pick<MigrationPlan, 'kind'>>;

const READY: Readiness = { problems: {}, reason: null };
const NO_EPOCH_END_REMEDY =
  'A raise starts a new epoch. Ask your vendor for a build of the mechanism that can end one.';

/**
 * Shows the cluster feature version and the mechanism's format, and whether they can be raised. The action `raise`
 * raises both to the newest.
 */
export async function featureVersion(
  context: Context,
  flags: FeatureVersionFlags,
  action: 'show' | 'raise',
): Promise<number> {
  const remote = remoteOf(context, flags);
  const inUse = await remote.call('getMechanismInUse');
  const { epoch, featureVersion: current = FEATURE_VERSION, format = 1, newestFormat = format } = inUse;
  const print = ({ changed, problems, reason }: Readiness & { changed: boolean }, text: string): number => {
    const versions = changed
      ? { featureVersion: FEATURE_VERSION, format: newestFormat }
      : { featureVersion: current, format };
    const facts = { ...versions, newest: FEATURE_VERSION, newestFormat, changed, problems, reason };
    context.report.result({ schemaVersion: 1, kind: 'feature-version', ...facts }, text);
    return 0;
  };
  const raise = raiseOf(inUse);
  if (raise === null)
    return print(
      { ...READY, changed: false },
      [`The cluster is at feature version ${current}, the newest.`, ...formatLines(inUse)].join('\n'),
    );
  const readiness: Readiness = await remote.call('planMigration', { body: raise.target });
  if (action === 'show') return print({ ...readiness, changed: false }, readinessText(inUse, raise, readiness));
  const what = current < FEATURE_VERSION ? 'feature version' : 'format';
  if (readiness.reason !== null)
    throw new HyperSyncError(codes.migrationNotPossible, `The ${what} cannot be raised: ${readiness.reason}.`, {
      hint: `${remedyFor(readiness)} Nothing has changed.`,
    });
  if (flags.yes !== true && flags.dryRun !== true)
    throw new HyperSyncError(
      codes.confirmationRequired,
      `Every member is ready for ${raise.subject}. ${raise.consequence} Nothing has changed yet.`,
      { hint: 'Save a backup with hypersync snapshot save FILE, then repeat this command with --yes.' },
    );
  const { allowWeaker } = flags;
  const change = { words: ['feature-version', 'raise'], flags: { yes: true, allowWeaker } };
  const migrated = await changeEpoch(context, flags, change, 'startMigration', {
    body: { ...raise.target, fromEpoch: epoch, allowWeaker },
  });
  if (flags.dryRun === true) return reportDryRun(context, migrated);
  return print({ ...READY, changed: true }, `The cluster is now at ${raise.subject}.`);
}

/** Returns null if the cluster has the newest of both. */
function raiseOf({
  mechanism,
  featureVersion: current = FEATURE_VERSION,
  format = 1,
  newestFormat = format,
}: CurrentMechanism): Raise | null {
  const steps: (readonly [subject: string, tooOld: string])[] = [];
  if (current < FEATURE_VERSION)
    steps.push([`feature version ${FEATURE_VERSION}`, 'a release that lacks that version']);
  if (newestFormat > format)
    steps.push([`format ${newestFormat} of ${plain(mechanism)}`, `a plugin that lacks format ${newestFormat}`]);
  if (steps.length === 0) return null;
  const featureVersion = Math.max(current, FEATURE_VERSION);
  return {
    target: { mechanism, featureVersion, ...(newestFormat > format && { format: newestFormat }) },
    subject: steps.map(([subject]) => subject).join(' and '),
    consequence: `This cannot be undone: afterwards, no member can be rolled back to ${steps.map(([, old]) => old).join(', or to ')}.`,
  };
}

function formatLines({ mechanism, format = 1, newestFormat = format }: CurrentMechanism): readonly string[] {
  if (newestFormat === 1) return [];
  const newest =
    newestFormat > format ? `. The plugin on this node also has format ${newestFormat}` : ', the newest on this node';
  return [`It uses format ${format} of ${plain(mechanism)}${newest}.`];
}

function remedyFor({ kind, problems }: Readiness): string {
  if (kind === 'refused') return NO_EPOCH_END_REMEDY;
  if (Object.keys(problems).length === 0) return 'Resolve the problem given in the message.';
  return 'Upgrade and start every member, and remove those that are permanently lost.';
}

function readinessText(inUse: CurrentMechanism, { consequence }: Raise, { kind, problems, reason }: Readiness): string {
  const { featureVersion: current = FEATURE_VERSION } = inUse;
  const head = [`The cluster is at feature version ${current}.`, ...formatLines(inUse)].join('\n');
  if (reason === null)
    return `${head}\nEvery member is ready. ${consequence}\nTo raise it, run: hypersync feature-version raise --yes`;
  if (kind === 'refused') return [head, plain(`It cannot be raised: ${reason}.`), NO_EPOCH_END_REMEDY].join('\n');
  const members = Object.entries(problems).map(([id, why]) => plain(`  node "${id}" ${why}`));
  const obstacle = members.length === 0 ? [plain(`${reason}.`)] : ['These members are not ready:', ...members];
  return [head, 'It cannot be raised yet.', ...obstacle].join('\n');
}
