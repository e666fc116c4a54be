/** @file Finds the members whose token files differ, so that a revocation that missed one is noticed. */
import { hash } from 'node:crypto';
import { codes, isHyperSyncError } from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { repeatForPeers, type Node } from '@hypersync/host';
import type { ClientToken } from '@hypersync/network';

const TOPIC = 'token files';
const INTERVAL_MS = 10_000;

const onFailure = backgroundErrorHandler('Comparing the token files');

/** One digest of all entries in force. It is sent only to current members, and is never shown or logged. */
export class TokenFileDigest {
  value = digestOf([]);
  onChange: (() => void) | null = null;

  update(tokens: readonly ClientToken[]): void {
    this.value = digestOf(tokens);
    this.onChange?.();
  }
}

/**
 * Hashes the effect of a token file. As in a listener, the last entry for a credential wins, and the name of a revoked
 * credential is ignored.
 */
function digestOf(tokens: readonly ClientToken[]): Buffer {
  const effects = new Map(tokens.map(({ role, name, sha256 }) => [sha256, role === 'none' ? role : `${role} ${name}`]));
  const lines = [...effects].map(([sha256, effect]) => `${sha256} ${effect}`).sort();
  return hash('sha256', [TOPIC, ...lines].join('\n'), 'buffer');
}

/**
 * Exchanges digests with the other members in the background. No request and no change of the cluster waits for it. A
 * member that does not answer is not reported.
 */
export class TokenComparison implements Disposable {
  readonly #node: Node;
  readonly #own: TokenFileDigest;
  readonly #digests = new Map<string, Buffer>();
  readonly #opened = new DisposableStack();

  constructor(node: Node, own: TokenFileDigest) {
    this.#node = node;
    this.#own = own;
    this.#opened.defer(
      node.peerCalls.serve(TOPIC, async (digest, from) => {
        this.#remember(from, digest);
        return Uint8Array.from(own.value);
      }),
    );
    this.#opened.defer(
      node.onLifecycle((event) => {
        if (event.type === 'epoch') this.#refresh();
        else if (event.type === 'peer' && event.peer.connected && this.#others().includes(event.peer.id))
          this.#ask(event.peer.id).catch(onFailure);
      }),
    );
    own.onChange = () => this.#refresh();
    this.#opened.defer(() => void (own.onChange = null));
    this.#opened.use(
      repeatForPeers(
        () => this.#others().length,
        INTERVAL_MS,
        () => this.#refresh(),
      ),
    );
    this.#refresh();
  }

  /** The members whose last digest differs from this node's. */
  get differing(): readonly string[] {
    return this.#others().filter((id) => this.#digests.get(id)?.equals(this.#own.value) === false);
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  #others(): readonly string[] {
    const node = this.#node;
    if (!node.isMember || node.ended !== null) return [];
    return node.epoch.members.map(({ id }) => id).filter((id) => id !== node.id);
  }

  #refresh(): void {
    const others = this.#others();
    for (const id of this.#digests.keys()) if (!others.includes(id)) this.#digests.delete(id);
    for (const id of others) this.#ask(id).catch(onFailure);
  }

  async #ask(member: string): Promise<void> {
    try {
      this.#remember(member, await this.#node.peerCalls.call(member, TOPIC, Uint8Array.from(this.#own.value)));
    } catch (thrown) {
      if (!isHyperSyncError(thrown) || thrown.code !== codes.connectionLost) throw thrown;
      this.#digests.delete(member);
    }
  }

  #remember(member: string, digest: Uint8Array): void {
    if (digest.length === this.#own.value.length) this.#digests.set(member, Buffer.from(digest));
  }
}
