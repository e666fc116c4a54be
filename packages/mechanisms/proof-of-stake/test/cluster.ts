import type { ConsensusMechanism, DurableImage, Input, MechanismInit, NodeId } from '@hypersync/interface';
import { ByteReader, hashKey } from '@hypersync/consensus-kit';
import * as testkit from '@hypersync/testkit/signed-cluster';
import { genesisRoot, readSignedBlock, type Block } from '../src/chain/block.ts';
import plugin from '../src/index.ts';
import { decodeMessage, encodeMessage, type Message } from '../src/messages.ts';
import { makeSetup } from '../src/state.ts';

export type Flight = testkit.Flight<Message>;

/** Microseconds. */
export const SLOT = 12_000;
export const EPOCH = 4 * SLOT;
/** What the wall clocks show beyond the monotonic ones. */
const WALL = 900_000_000;

/** A cluster whose slots follow the clock, because it has a weak subjectivity period. That period never ends. */
export class Cluster extends testkit.SignedCluster<Message> {
  /** Configuration of one node that differs from the others'; counts from its next start. */
  readonly overrides = new Map<NodeId, Record<string, unknown>>();

  constructor(weights: Readonly<Record<NodeId, number>> | number, config: Record<string, unknown> = {}) {
    super(weights, { slotMs: SLOT / 1000, heartbeatMs: 100, weakSubjectivityEpochs: 1e12, ...config });
    this.now = 1_008_000;
    this.begin();
  }

  protected create(init: MechanismInit, image: DurableImage): ConsensusMechanism<'total-order'> {
    return plugin.create(init, image);
  }

  protected override init(id: NodeId, applied: number): MechanismInit {
    return { ...super.init(id, applied), config: { ...this.config, ...this.overrides.get(id) } };
  }

  protected encode(message: Message): Uint8Array {
    return encodeMessage(message, this.shape);
  }

  protected decode(bytes: Uint8Array): Message | null {
    return decodeMessage(bytes, this.shape);
  }

  protected get domain(): string {
    return `gasper/1/${hashKey(this.genesis).slice(0, 32)}`;
  }

  protected override clock(): Input<'total-order'> {
    return { t: 'clock', earliest: this.now + WALL - 100, latest: this.now + WALL + 100 };
  }

  get shape() {
    return makeSetup(this.init(this.ids[0]!, 0), new Map()).shape;
  }

  get genesis(): Uint8Array {
    return genesisRoot(1, this.shape.table.members);
  }

  /** The finalized chain that a node has on its disk, oldest first. */
  blocks(id: NodeId): Block[] {
    const { image } = this.host(id);
    const finals = [...image.keys()].filter((key) => key.startsWith('final/')).map((key) => key.slice(6));
    const stored = [...image].filter(([key]) => key.startsWith('block/') && finals.includes(key.split('/')[1]!));
    const read = stored.map(([, bytes]) => readSignedBlock(new ByteReader(bytes), this.shape).block);
    return read.sort((x, y) => x.slot - y.slot);
  }

  get slot(): number {
    return Math.floor((this.now + WALL) / SLOT);
  }

  /** Lets time pass until `slot` begins, or is `thirds` thirds old. */
  advanceTo(slot: number, thirds = 0): void {
    this.advance(slot * SLOT - WALL + (thirds * SLOT) / 3 - this.now);
  }

  override advance(micros: number, step = SLOT / 6): void {
    super.advance(micros, step);
  }

  /** Power off, and a new disk. */
  wipe(id: NodeId): void {
    this.crash(id);
    const host = this.host(id);
    host.image.clear();
    host.delivered.length = 0;
    host.installed = 0;
  }
}
