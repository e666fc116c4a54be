import type { DurableImage, MechanismInit, NodeId } from '@hypersync/interface';
import { ByteReader } from '@hypersync/consensus-kit';
import * as testkit from '@hypersync/testkit/signed-cluster';
import { readFullBlock, type FullBlock, type Shape } from '../src/chain/block.ts';
import { Replica } from '../src/replica.ts';
import { decodeMessage, encodeMessage, type Message } from '../src/messages.ts';
import { makeShape } from '../src/state.ts';

export type Flight = testkit.Flight<Message>;

/** The round timeout, in microseconds. */
export const TIMEOUT = 20_000;

export class Cluster extends testkit.SignedCluster<Message, Replica> {
  readonly #leaders: ((round: number) => NodeId) | undefined;

  constructor(
    weights: Readonly<Record<NodeId, number>> | number,
    config: Record<string, unknown> = {},
    leaders?: (round: number) => NodeId,
  ) {
    super(weights, { baseTimeoutMs: TIMEOUT / 1000, heartbeatMs: 100, ...config });
    this.#leaders = leaders;
    this.begin();
  }

  protected create(init: MechanismInit, image: DurableImage): Replica {
    return Replica.create(init, image, this.#leaders);
  }

  protected encode(message: Message): Uint8Array {
    return encodeMessage(message, this.shape.table);
  }

  protected decode(bytes: Uint8Array): Message | null {
    return decodeMessage(bytes, this.shape);
  }

  protected get domain(): string {
    return `hotstuff/1/${this.shape.genesis.key.slice(0, 32)}`;
  }

  get chainLength(): 2 | 3 {
    return this.config['chainLength'] === 3 ? 3 : 2;
  }

  get shape(): Shape {
    return makeShape(this.init(this.ids[0]!, 0));
  }

  /** The blocks on a node's disk, by rising height. */
  stored(id: NodeId): FullBlock[] {
    const entries = [...this.host(id).image]
      .filter(([key]) => key.startsWith('block/'))
      .sort(([a], [b]) => (a < b ? -1 : 1));
    return entries.map(([, bytes]) => readFullBlock(new ByteReader(bytes), this.shape));
  }
}
