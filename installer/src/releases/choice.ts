/** @file The channel or release that the operator has chosen. It belongs to the installation, not to a generation. */
import { codes, HyperSyncError, parseJson, toUtf8 } from '@hypersync/base';
import { STABLE } from '@hypersync/manifest';
import { fileMetadataStore } from '@hypersync/store';
import type { InstallationContext } from '../context.ts';

/** The channel that a host follows, its pinned release and its declined releases, stored in `<root>/choice.json`. */
export interface Choice {
  readonly channel: string;
  /** The release that the installation stays on, whatever its channel has. */
  readonly pin: number | null;
  /** The numbers of the latest declined releases. The history has all of them, by their contents. */
  readonly declined: readonly number[];
}

export const DEFAULT_CHOICE: Choice = { channel: STABLE, pin: null, declined: [] };

const FILE = 'choice.json';
const MAX_BYTES = 4096;
export const MAX_DECLINED = 50;

/**
 * Reads the choice.
 * @throws HS-1623 if the file is damaged. Falling back to `stable` would move a pinned host.
 */
export function readChoice({ environment: { fs }, store }: InstallationContext): Choice {
  const path = `${store.root}/${FILE}`;
  try {
    if (fs.stat(path) === null) return DEFAULT_CHOICE;
    const value = parseJson(fs.readFile(path, MAX_BYTES), { maxBytes: MAX_BYTES, maxDepth: 3, source: path });
    if (isChoice(value)) return { channel: value.channel, pin: value.pin, declined: value.declined };
  } catch (cause) {
    throw new HyperSyncError(codes.choiceDamaged, `${path} cannot be read.`, { cause });
  }
  throw new HyperSyncError(codes.choiceDamaged, `${path} does not name a channel and a release.`);
}

/** Like {@link readChoice}, but returns null if the file is damaged. */
export function intactChoice(context: InstallationContext): Choice | null {
  try {
    return readChoice(context);
  } catch (thrown) {
    if (thrown instanceof HyperSyncError && thrown.code === codes.choiceDamaged) return null;
    throw thrown;
  }
}

/** Whether the choice file holds exactly this choice. */
export function isSaved(context: InstallationContext, choice: Choice): boolean {
  const saved = intactChoice(context);
  return saved !== null && serialize(saved) === serialize(choice);
}

/**
 * Saves a choice, runs the action that activates the chosen release, and restores the old choice if the action fails.
 * After a crash between the two steps, the next upgrade completes what the operator asked for. The caller holds the
 * installation lock.
 */
export async function withChoice<T>(
  context: InstallationContext,
  choice: Choice,
  action: () => Promise<T>,
): Promise<T> {
  removeTemporaryFiles(context);
  if (isSaved(context, choice)) return action();
  const files = fileMetadataStore(context.store.root, context.environment.fs);
  const old = await files.read(FILE);
  await files.write(FILE, toUtf8(serialize(choice)));
  try {
    return await action();
  } catch (thrown) {
    await (old === null ? files.remove(FILE) : files.write(FILE, old));
    throw thrown;
  }
}

/** Returns the choice after a rollback. The release `from` is declined, and a pin moves to the release `to`. */
export function afterRollback(
  choice: Choice,
  { from, to }: { readonly from: number | null; readonly to: number },
): Choice {
  const declined = [...choice.declined.filter((release) => release !== from), ...(from === null ? [] : [from])];
  return {
    ...choice,
    pin: choice.pin === null ? null : to,
    declined: declined.filter((release) => release !== to).slice(-MAX_DECLINED),
  };
}

/** Removes the temporary files of a command that was killed while it saved the choice or the history. */
function removeTemporaryFiles({ environment: { fs }, store: { root } }: InstallationContext): void {
  for (const name of fs.readDirectory(root))
    if (/^\.new-\d+-(choice|history)\.json$/.test(name)) fs.remove(`${root}/${name}`);
}

function serialize({ channel, pin, declined }: Choice): string {
  return `${JSON.stringify({ schemaVersion: 1, kind: 'choice', channel, pin, declined })}\n`;
}

export function isChoice(value: unknown): value is Choice {
  const { channel, pin, declined } = (value ?? {}) as Readonly<Record<string, unknown>>;
  const isRelease = (number: unknown): boolean => Number.isSafeInteger(number) && Number(number) > 0;
  return (
    typeof channel === 'string' &&
    /^[a-z][a-z0-9-]{0,31}$/.test(channel) &&
    (pin === null || isRelease(pin)) &&
    Array.isArray(declined) &&
    declined.every(isRelease)
  );
}
