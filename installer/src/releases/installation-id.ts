import { isHyperSyncError, sha256Hex, systemRandom, toHex, toUtf8 } from '@hypersync/base';
import type { MetadataStore } from '@hypersync/trust';
import type { Context } from '../context.ts';

const FILE = 'rollout-id.json';

/**
 * Returns the ID that decides when a rollout reaches a host without a license, and creates the ID on first use. It
 * follows from the machine and the root, so that a dry run, which cannot save it, gets the same one as the real run.
 * The ID never leaves the host. The result is null if there is no ID and this user cannot write one.
 */
export async function installationId(
  { environment: { machine }, settings }: Context,
  store: MetadataStore,
): Promise<{ readonly id: string; readonly isNew: boolean } | null> {
  const known = /^"([0-9a-f]{32})"$/.exec(Buffer.from((await store.read(FILE)) ?? []).toString())?.[1];
  if (known !== undefined) return { id: known, isNew: false };
  const identity = machine.identity?.() ?? toHex(systemRandom.bytes(16));
  const id = sha256Hex(toUtf8(`${identity}\n${settings.root}`)).slice(0, 32);
  try {
    await store.write(FILE, toUtf8(JSON.stringify(id)));
    return { id, isNew: true };
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}
