/**
 * @file The releases, generations and channels that this host has left, stored in `<root>/history.json`.
 *
 * The choice file also lists the numbers of the latest declined releases, which apply even if this file is lost.
 * The choice file has a small limit on its size, so the content digests are kept here.
 */
import { errorFrom, parseJson } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';
import { changeBetween, contentDigest, hasChange, type LockFile, type ReleaseChange } from '@hypersync/manifest';
import { fileMetadataStore } from '@hypersync/store';
import { isFileFailure, isMissingOrDamaged } from '../error-kinds.ts';
import type { Context, InstallationContext } from '../context.ts';
import { afterRollback, intactChoice, withChoice } from './choice.ts';
import { contentsOf, findLock, findManifest } from './generation.ts';

/** A release that is not installed again unless the operator asks for it. */
export interface Decline {
  /** The number that the release had on this host. */
  readonly release: number;
  /** The release's content digest, or null if only the number is known. */
  readonly contents: string | null;
  readonly reason: 'rolled-back' | 'self-test-failed';
  /** The tier under which the release was installed, if that is known. */
  readonly tier?: string;
  /**
   * The change that a rollback has undone. Any other release with the same change is declined too. The field is null
   * once the operator has installed the change after all, and absent if the change is unknown.
   */
  readonly change?: ReleaseChange | null | undefined;
}

/** A channel that the host has left, and the last generation that it had there. */
interface FormerChannel {
  readonly channel: string;
  readonly generation: number;
}

/** The contents of the history file. */
export interface History {
  readonly declined: readonly Decline[];
  /** The generations that a rollback has left or passed over. */
  readonly abandoned: readonly number[];
  /** The channels that the host has left, oldest first. */
  readonly channels: readonly FormerChannel[];
}

const FILE = 'history.json';
/** Enough for more than 100,000 releases. */
const MAX_BYTES = 16 * 2 ** 20;
const EMPTY: History = { declined: [], abandoned: [], channels: [] };

const isHistory = shape.record<History>({
  declined: shape.list(
    shape.record<Decline>({
      release: shape.count,
      contents: shape.nullable(shape.text),
      reason: shape.oneOf('rolled-back', 'self-test-failed'),
      tier: shape.optional(shape.text),
      change: shape.optional(
        shape.nullable(shape.record<ReleaseChange>({ packages: shape.list(shape.text), digest: shape.text })),
      ),
    }),
  ),
  abandoned: shape.list(shape.count),
  channels: shape.list(shape.record<FormerChannel>({ channel: shape.text, generation: shape.count })),
});

/**
 * Reads the history, and adds the releases that only the choice file declines. The active release is never declined. If
 * the history file cannot be read, the numbers in the choice file still apply, so a rollback stays possible.
 */
export function readHistory(context: InstallationContext): History {
  let stored = EMPTY;
  try {
    stored = readStored(context);
  } catch (thrown) {
    if (!isFileFailure(thrown)) throw thrown;
  }
  return reconcile(context, stored);
}

/** Brings a stored history in line with the choice file and with the generations that exist now. */
function reconcile(context: InstallationContext, stored: History): History {
  const { current, generations } = context.store.state();
  const byNumber = (intactChoice(context)?.declined ?? [])
    .filter((number) => !stored.declined.some(({ release }) => release === number))
    .map((release): Decline => {
      const lock = generations.findLast((one) => one.lock?.manifest.release === release)?.lock ?? null;
      return lock === null ? { release, contents: null, reason: 'rolled-back' } : declineOf(context, lock);
    });
  const declined = [...stored.declined, ...byNumber];
  const manifest = declined.length === 0 ? null : findManifest(context, findLock(context));
  const active = manifest && contentDigest(manifest);
  const isTaken = ({ change }: Decline): boolean => change != null && manifest !== null && hasChange(manifest, change);
  return {
    declined: declined
      .filter(({ contents }) => contents === null || contents !== active)
      .map((one) => (isTaken(one) ? { ...one, change: null } : one)),
    abandoned: stored.abandoned.filter((id) => id !== current && generations.some((one) => one.id === id)),
    channels: stored.channels.filter(({ generation }) => generations.some(({ id }) => id <= generation)),
  };
}

/** Lists the releases that an upgrade leaves alone, each once. Declines of other tiers do not affect it. */
export function declinesInForce(context: InstallationContext): readonly Decline[] {
  const active = findLock(context);
  const applies = ({ release, tier }: Decline): boolean =>
    active === null || ((tier ?? active.tier) === active.tier && release !== active.manifest.release);
  const declines = readHistory(context).declined.filter(applies);
  return [...new Map(declines.map((decline) => [decline.release, decline])).values()];
}

/** Reads the history file. A missing or damaged file counts as empty, but an I/O error is thrown. */
function readStored({ environment: { fs }, store }: InstallationContext): History {
  const path = `${store.root}/${FILE}`;
  try {
    const value: unknown = parseJson(fs.readFile(path, MAX_BYTES), { maxBytes: MAX_BYTES, maxDepth: 8, source: path });
    return isHistory(value) ? value : EMPTY;
  } catch (thrown) {
    if (!isMissingOrDamaged(thrown)) throw thrown;
    return EMPTY;
  }
}

/** Describes the rollback from the generation `left` to `landing`, by default the active one. */
export function declineOf(
  context: InstallationContext,
  left: LockFile,
  landing: LockFile | null = findLock(context),
): Decline {
  const [manifest, base] = [findManifest(context, left), findManifest(context, landing)];
  return {
    release: left.manifest.release,
    contents: manifest && contentDigest(manifest),
    reason: 'rolled-back',
    tier: left.tier,
    ...(manifest !== null && base?.tier === manifest.tier && { change: changeBetween(base, manifest) }),
  };
}

/** Says why a release is declined, as the predicate of a sentence. */
export function describeDecline({ reason }: Decline): string {
  return reason === 'rolled-back' ? 'was rolled back on this host' : 'failed its self-test on this host';
}

/**
 * Brings the history up to date with the active generation, and adds to it. The caller holds the installation lock. A
 * failure is only a warning, because the switch has already happened.
 */
export async function updateHistory(context: Context, added: Partial<History> = {}): Promise<void> {
  try {
    await writeHistory(context, added);
  } catch (thrown) {
    const message = `could not save the declined releases: ${errorFrom(thrown).message}`;
    context.report.progress({ event: 'warning', message });
  }
}

async function writeHistory(context: Context, added: Partial<History>): Promise<void> {
  const { environment, store } = context;
  // `readHistory` would hide an I/O error, and the write would then erase what could not be read.
  const known = reconcile(context, readStored(context));
  const active = contentsOf(context, findLock(context));
  const declined = [...known.declined, ...(added.declined ?? [])]
    .filter(({ contents }) => contents !== null && contents !== active)
    .map((decline) => [`${decline.release} ${decline.contents}`, decline] as const);
  const abandoned = [...new Set([...known.abandoned, ...(added.abandoned ?? [])])];
  const channels = [...known.channels, ...(added.channels ?? [])];
  const history = { schemaVersion: 1, kind: 'history', declined: [...new Map(declined).values()], abandoned, channels };
  const isEmpty = declined.length + abandoned.length + channels.length === 0;
  if (isEmpty && environment.fs.stat(`${store.root}/${FILE}`) === null) return;
  await fileMetadataStore(store.root, environment.fs).write(FILE, shape.encode(history));
}

/** Declines a release of the installed tier that is not active. The caller holds the installation lock. */
export async function declineRelease(context: Context, decline: Decline): Promise<void> {
  const active = findLock(context);
  if (active === null || decline.contents === contentsOf(context, active)) return;
  await updateHistory(context, { declined: [{ tier: active.tier, ...decline }] });
  const choice = intactChoice(context);
  if (choice === null) return;
  const { declined } = afterRollback(choice, { from: decline.release, to: active.manifest.release });
  await withChoice(context, { ...choice, declined }, async () => {});
}

/** Removes the releases with these contents from the declined numbers of a choice. */
export function withoutContents(
  numbers: readonly number[],
  declined: readonly Decline[],
  contents: string | null,
): readonly number[] {
  const accepted = declined.filter((decline) => contents !== null && decline.contents === contents);
  return numbers.filter((number) => !accepted.some(({ release }) => release === number));
}
