/** @file The ML-DSA-87 keys that an epoch record names by their digests, because they are too large for it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError, isHyperSyncError, sha256Hex, toUtf8 } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import type { NodeId } from '@hypersync/interface';
import { withDeadline } from '@hypersync/network';
import { keyRecordsOf } from '../epoch/credentials.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { Node } from '../node/node.ts';
import type { MemberKeys } from './certificate.ts';
import { saveFile } from './certificate-files.ts';

const TOPIC = 'multi-signature keys';
/** A preflight fetches a new member's key in case that member fails soon, but the epoch does not depend on it. */
const PREFLIGHT_MS = 1000;
/** A request is the SHA-256 of the wanted key, in hex. */
const DIGEST_LENGTH = 64;

/** Returns the digest of each member's key, as far as it is recorded. */
function recordedDigests(epoch: Epoch): ReadonlyMap<NodeId, string> {
  // A member whose TLS key is revoked cannot sign, but the epoch's certificate must still list it.
  const valid = keyRecordsOf(epoch).filter(({ name, signingKey }) =>
    epoch.members.some(({ id, publicKey }) => id === name && publicKey === signingKey),
  );
  return new Map(valid.flatMap(({ name, multisigKey }) => (multisigKey === undefined ? [] : [[name, multisigKey]])));
}

/** Fetches the recorded keys from any peer that has them, stores them and passes them on. */
export class RecordedKeys implements Disposable {
  readonly #node: Node;
  readonly #directory: string;
  readonly #byDigest = new Map<string, Uint8Array>();
  readonly #fetching = new Map<string, Promise<void>>();
  readonly #opened = new DisposableStack();

  constructor(node: Node, directory: string, own: Uint8Array) {
    this.#node = node;
    this.#directory = directory;
    this.#byDigest.set(sha256Hex(own), own);
    const answer = async (digest: Uint8Array): Promise<Uint8Array> =>
      Uint8Array.from(this.#byDigest.get(Buffer.from(digest.subarray(0, DIGEST_LENGTH)).toString()) ?? []);
    this.#opened.defer(node.peerCalls.serve(TOPIC, answer, { prospective: true }));
    const prefetch = async (next: Epoch): Promise<void> => {
      await Promise.allSettled([this.obtain(next)]);
    };
    this.#opened.defer(node.epochChecks.add((next) => withDeadline(prefetch(next), PREFLIGHT_MS, () => undefined)));
  }

  /**
   * Returns the keys of a members file, with the recorded ones in place of their lines.
   * @throws HS-2680 if a recorded key has not arrived.
   */
  applyTo(listed: MemberKeys): MemberKeys {
    const keys = new Map(listed);
    for (const [id, digest] of recordedDigests(this.#node.epoch)) {
      const key = this.#byDigest.get(digest);
      if (key === undefined)
        throw new HyperSyncError(codes.invalidMemberKeys, `The key of node "${id}" has not arrived yet.`);
      keys.set(id, key);
    }
    return keys;
  }

  /** Obtains an epoch's keys, and returns the members whose keys are still missing. */
  async obtain(epoch: Epoch): Promise<readonly NodeId[]> {
    const missing = () => [...recordedDigests(epoch)].filter(([, digest]) => !this.#byDigest.has(digest));
    const fetches = missing().map(([, digest]) => {
      const fetching = this.#fetching.get(digest) ?? this.#fetch(digest).finally(() => this.#fetching.delete(digest));
      this.#fetching.set(digest, fetching);
      return fetching;
    });
    await Promise.all(fetches);
    return missing().map(([id]) => id);
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  async #fetch(digest: string): Promise<void> {
    const path = join(this.#directory, digest);
    const stored = pathExists(path) ? readFileSync(path) : null;
    if (stored !== null && sha256Hex(stored) === digest) return void this.#byDigest.set(digest, stored);

    const key = await this.#askPeers(digest);
    if (key === null || this.#opened.disposed) return;
    await saveFile(this.#directory, digest, key);
    this.#byDigest.set(digest, key);
  }

  /** Resolves to the first right answer, so that a silent peer delays nothing, or to null if no peer has the key. */
  #askPeers(digest: string): Promise<Uint8Array | null> {
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array | null>();
    const calls = this.#node.peers.map(async ({ id }) => {
      try {
        const key = await this.#node.peerCalls.call(id, TOPIC, toUtf8(digest));
        if (sha256Hex(key) === digest) resolve(Uint8Array.from(key));
      } catch (thrown) {
        if (!isHyperSyncError(thrown)) throw thrown;
      }
    });
    Promise.all(calls).then(() => resolve(null), reject);
    return promise;
  }
}
