import type { JsonBytes, JsonObject } from '@hypersync/base';
import { checkCallOptions } from '../arguments/options.ts';
import type { CommandOptions } from '../store-access.ts';
import type { Value } from '../value.ts';
import type { OperationAccess } from './follow.ts';
import { valueFromJson } from './json-bytes.ts';

/** What a member claims about a key. `verifyKeyProof` checks it against a trusted root. */
export interface ProvenKey {
  readonly root: string;
  readonly value: Value | undefined;
  /** Null if only `Tree.absence` can give one. */
  readonly proof: JsonObject | null;
}

/** The operations of merkle-tree. All methods throw like `Client.call`. */
export class Tree {
  readonly #client: OperationAccess;

  /** @internal */
  constructor(client: OperationAccess) {
    this.#client = client;
  }

  /** Returns the root hash in hex, which is equal on members that have the same writes. */
  async root(options: CommandOptions = {}): Promise<string> {
    const { root } = await this.#client.call('tree.root', {}, checkCallOptions('tree.root', options));
    return root as string;
  }

  /** Proves the value of a key or its recent deletion. */
  async prove(key: string, options: CommandOptions = {}): Promise<ProvenKey> {
    return provenKeyOf(await this.#client.call('tree.prove', { key }, checkCallOptions('tree.prove', options)));
  }

  /** Proves that a key has no value, or else its value. It reveals other keys, so it needs the right to read all. */
  async absence(key: string, options: CommandOptions = {}): Promise<ProvenKey> {
    return provenKeyOf(await this.#client.call('tree.absence', { of: key }, checkCallOptions('tree.absence', options)));
  }
}

function provenKeyOf({ root, value, proof }: JsonObject): ProvenKey {
  return {
    root: root as string,
    value: value === undefined ? undefined : valueFromJson(value as JsonBytes),
    proof: proof as JsonObject | null,
  };
}
