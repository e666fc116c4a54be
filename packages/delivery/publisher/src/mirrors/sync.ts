/** @file The operations on a workspace's mirrors: add one, bring them up to date, and report their lag. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import {
  METADATA_PACKAGE,
  nameInScope,
  NpmTarget,
  runCredentialCommand,
  secretOf,
  type NetworkLimits,
} from '@hypersync/registry-client';
import { signedVersion } from '../bucket/newer-tree.ts';
import { fileIn } from '../build/tarball.ts';
import { pushPublication } from '../clone/push.ts';
import { lockTree } from '../tree/tree-lock.ts';
import { isInterrupted } from '../tree/tree-transaction.ts';
import { readHeads, type TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { lagOf, outdatedCopy, readMirror, TIMESTAMP } from './compare.ts';
import { mirrorContent, parseMetadataVersion, type MirrorContent } from './content.ts';
import { readLogin, readMirrors, saveMirror, type Mirror, type MirrorLogin } from './registered.ts';
import { updateMirror, type MirrorUpdate } from './update.ts';

/** A mirror and how it compares with the workspace. */
export interface MirrorStatus extends Mirror {
  /** `unknown` means that the mirror could not be compared. */
  readonly state: 'current' | 'behind' | 'unknown';
  /** In what the mirror is behind, or why it could not be compared. */
  readonly lag: readonly string[];
}

const FOR_UPDATES: NetworkLimits = { idleTimeoutMs: 60_000, retries: 2 };
const FOR_STATUS: NetworkLimits = { connectTimeoutMs: 5000, idleTimeoutMs: 10_000, retries: 0 };

/**
 * Registers a mirror, or changes the one with its name, and fills it. Nothing is registered unless the registry accepts
 * the credential and can hold the tier, and an empty one is registered only once it is filled.
 * @returns Null before the first publication.
 * @param options.login Null keeps the credential that the mirror has.
 * @param options.widen Consents to giving a higher tier to a registry that was filled for a lower one.
 * @throws HS-1766 if another mirror has the address, or HS-1765 if the mirror is registered but could not be filled.
 */
export async function addMirror(
  workspace: Workspace,
  mirror: Mirror,
  { login: given, widen }: { readonly login: MirrorLogin | null; readonly widen: boolean },
): Promise<MirrorUpdate | null> {
  const twin = readMirrors(workspace).find(
    ({ name, address }) => (name === mirror.name) !== (address === mirror.address),
  );
  if (twin !== undefined) {
    throw new HyperSyncError(codes.mirrorRefused, `${twin.address} is already the mirror ${twin.name}.`, {
      hint: `To change that mirror, repeat its name and its address. To replace it, first run: hyper-publish mirror remove ${twin.name}`,
    });
  }
  const login = given ?? readLogin(workspace, mirror) ?? { token: null, command: null };
  using target = await connect(workspace, mirror, login, FOR_UPDATES);
  if (!isPublished(workspace)) {
    await target.list(nameInScope(METADATA_PACKAGE, target.scope));
    saveMirror(workspace, mirror, login);
    return null;
  }
  const [content] = (await pushedContents(workspace, [mirror])) as [MirrorContent];
  const state = await readMirror(target, mirror, content, widen);
  // A registry with metadata may have hosts, so it is registered even if its update fails.
  const first = state.newest === null ? await updateMirror(workspace, { mirror, target }, content, state) : null;
  saveMirror(workspace, mirror, login);
  const [update] = (await syncMirrors(workspace, [mirror], widen)) as [MirrorUpdate];
  return first ?? update;
}

/**
 * Brings mirrors up to date, all at once, so that one that hangs delays no other. Before the first publication it does
 * nothing.
 * @throws HS-1765, which names each mirror that is behind.
 */
export async function syncMirrors(
  workspace: Workspace,
  mirrors: readonly Mirror[],
  widen = false,
): Promise<readonly MirrorUpdate[]> {
  if (mirrors.length === 0 || !isPublished(workspace)) return [];
  let contents: readonly MirrorContent[];
  try {
    contents = await pushedContents(workspace, mirrors);
  } catch (thrown) {
    throw behind([{ mirrors, error: errorFrom(thrown) }]);
  }
  const outcomes = await Promise.allSettled(
    mirrors.map(async (mirror, index) => {
      const content = contents[index] as MirrorContent;
      using target = await connect(workspace, mirror, requireLogin(workspace, mirror), FOR_UPDATES);
      return await updateMirror(
        workspace,
        { mirror, target },
        content,
        await readMirror(target, mirror, content, widen),
      );
    }),
  );
  // The lock is not held meanwhile, because a slow mirror must not delay a recall. This update may therefore have
  // overwritten the tags of a later one.
  if (readHeads(workspace.paths.tree).timestamp?.version !== contents[0]?.timestamp)
    return syncMirrors(workspace, mirrors, widen);
  const failures = outcomes.flatMap((outcome, index) =>
    outcome.status === 'rejected'
      ? [{ mirrors: mirrors.slice(index, index + 1), error: errorFrom(outcome.reason) }]
      : [],
  );
  if (failures.length > 0) throw behind(failures);
  return outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
}

/**
 * Keeps an outdated copy of the workspace from signing. Only a timestamp that the vendor has signed counts, and a
 * mirror that cannot be read is passed over, so that no mirror can block a recall.
 * @throws HS-1745 if a mirror has a later publication.
 */
export async function checkNotBehindMirrors(workspace: Workspace, { root, timestamp }: TufHeads): Promise<void> {
  if (root === null) return;
  const isLater = (version: number | null): boolean => (version ?? 0) > (timestamp?.version ?? 0);
  const answers = await Promise.allSettled(
    readMirrors(workspace).map(async (mirror) => {
      using target = await connect(workspace, mirror, requireLogin(workspace, mirror), FOR_STATUS);
      const listing = await target.list(nameInScope(METADATA_PACKAGE, target.scope));
      const latest = listing.tags.get('latest') ?? '';
      const tarball = isLater(parseMetadataVersion(latest).timestamp) ? await target.download(listing, latest) : null;
      const signed = tarball && signedVersion(root.document, 'timestamp', fileIn(tarball, TIMESTAMP));
      return isLater(signed) ? [mirror.name] : [];
    }),
  );
  const [ahead] = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  if (ahead !== undefined) throw outdatedCopy(`The mirror ${ahead}`, 'Nothing was changed.');
}

/** Asks each mirror what it has. It takes no lock, writes nothing, and reports a failure as the state `unknown`. */
export function mirrorStatuses(workspace: Workspace): Promise<readonly MirrorStatus[]> {
  const statusOf = async (mirror: Mirror): Promise<MirrorStatus> => {
    if (!isPublished(workspace)) return { ...mirror, state: 'current', lag: [] };
    try {
      const content = await mirrorContent(workspace, mirror.tier);
      using target = await connect(workspace, mirror, requireLogin(workspace, mirror), FOR_STATUS);
      const lag = lagOf(await readMirror(target, mirror, content), content);
      return { ...mirror, state: lag.length === 0 ? 'current' : 'behind', lag };
    } catch (thrown) {
      return { ...mirror, state: 'unknown', lag: [errorFrom(thrown).message] };
    }
  };
  return Promise.all(readMirrors(workspace).map(statusOf));
}

/** Pushes the tree and reads what each mirror must hold, while no publication changes the tree. */
async function pushedContents(workspace: Workspace, mirrors: readonly Mirror[]): Promise<readonly MirrorContent[]> {
  const { tree } = workspace.paths;
  const unlock = await lockTree(tree);
  try {
    if (isInterrupted(tree)) {
      const hint = 'Complete it with hyper-publish publish --renew.';
      throw new HyperSyncError(codes.treeInconsistent, 'A publication was interrupted.', { hint });
    }
    pushPublication(workspace);
    return await Promise.all(mirrors.map(({ tier }) => mirrorContent(workspace, tier)));
  } finally {
    unlock();
  }
}

function isPublished({ paths }: Workspace): boolean {
  return readHeads(paths.tree).timestamp !== null;
}

function requireLogin(workspace: Workspace, mirror: Mirror): MirrorLogin {
  const login = readLogin(workspace, mirror);
  if (login !== null) return login;
  throw new HyperSyncError(codes.mirrorRefused, `keys/mirrors/ has no credential for ${mirror.address}.`, {
    hint: 'Add the mirror again with its credential. In CI, update the secret that holds keys/.',
  });
}

async function connect(
  { env: environment = process.env }: Workspace,
  { address }: Mirror,
  { token, command }: MirrorLogin,
  network: NetworkLimits,
): Promise<NpmTarget> {
  const stored = token === null ? null : secretOf(token);
  return new NpmTarget({
    address,
    token: command === null ? stored : await runCredentialCommand(command, { environment }),
    environment,
    network,
  });
}

function behind(failures: readonly { mirrors: readonly Mirror[]; error: HyperSyncError }[]): HyperSyncError {
  const lines = failures.map(({ mirrors, error }) => {
    const names = mirrors.map(({ name, address }) => `${name} (${address})`).join(', ');
    return `${mirrors.length === 1 ? `The mirror ${names} is` : `The mirrors ${names} are`} behind. ${error.code}: ${error.message}`;
  });
  const advice = [...new Set(failures.map(({ error }) => adviceFor(error)))].join(' ');
  return new HyperSyncError(codes.mirrorBehind, lines.join('\n  '), {
    hint: `The workspace has the change. ${advice} Then run: hyper-publish mirror sync`,
    details: { mirrors: failures.flatMap(({ mirrors }) => mirrors.map(({ name }) => name)).join(', ') },
  });
}

function adviceFor({ code, hint }: HyperSyncError): string {
  return code === codes.registryUnauthorized
    ? 'Give the mirror a valid credential by repeating hyper-publish mirror add.'
    : hint;
}
