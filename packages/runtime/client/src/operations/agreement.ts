import { checkCallOptions, COMMAND } from '../arguments/options.ts';
import type { CommandOptions } from '../store-access.ts';
import type { OperationAccess } from './follow.ts';

type Progress = {
  /** The members from whose readings the value comes. */
  readonly contributors: readonly string[];
  /** The members without a live reading or, if there is a result, without a reading in it. */
  readonly missing: readonly string[];
  /** How many readings an agreement needs. */
  readonly required: number;
  /** The last agreement that the member finished in this epoch, or 0. */
  readonly round: number;
};

type Point = {
  /**
   * A `restored` value comes from a backup or the previous epoch. An `unconfirmed` one is a restore that so few other
   * members report that they could all be Byzantine.
   */
  readonly status: 'agreed' | 'restored' | 'unconfirmed';
  readonly value: readonly number[];
  /** The value of a rotation, with w >= 0. */
  readonly quaternion?: readonly [w: number, x: number, y: number, z: number];
};

/** The latest result of approximate agreement at one member. */
export type AgreementResult = Progress & (Point | { readonly status: 'waiting'; readonly value: null });

/** The operations of geometric-consensus and riemannian-barycenter. All methods throw like `Client.call`. */
export class Agreement {
  readonly #client: OperationAccess;

  /** @internal */
  constructor(client: OperationAccess) {
    this.#client = client;
  }

  /**
   * Replaces the reading of the member that answers, and returns its name. Give the client only that member's address.
   * @param value The coordinates. A quaternion is [w, x, y, z].
   */
  async submit(
    value: readonly number[],
    options: CommandOptions & {
      /** How long the reading counts. The default is the mechanism's setting `readingTtlSeconds`. */
      readonly ttlSeconds?: number | undefined;
    } = {},
  ): Promise<string> {
    const common = checkCallOptions('agreement.submit', options, { ...COMMAND, ttlSeconds: 'positive?' });
    const { ttlSeconds } = options;
    const input = { value, ...(ttlSeconds !== undefined && { ttlSeconds }) };
    const { member } = await this.#client.call('reading.submit', input, common);
    return member as string;
  }

  /** Returns the member's latest result, or whose readings are missing. */
  async result(options: CommandOptions = {}): Promise<AgreementResult> {
    return (await this.#client.call(
      'result.get',
      {},
      checkCallOptions('agreement.result', options),
    )) as AgreementResult;
  }
}
