import type { ConsensusMechanism, DurableImage, MechanismInit, NodeId } from '@hypersync/interface';
import {
  batchStatement,
  hashKey,
  makeSignedBatch,
  type SignedBatch,
  type OperationKind,
} from '@hypersync/consensus-kit';
import * as testkit from '@hypersync/testkit/signed-cluster';
import { makeBatch } from '../src/wire/batch.ts';
import plugin from '../src/index.ts';
import { decodeMessage, encodeMessage, type Message, type VoteMessage } from '../src/wire/messages.ts';
import { makeSetup } from '../src/setup.ts';
import { encodeStatement, makeCertificate, type Statement } from '../src/wire/statements.ts';
import { makeNewView, makeViewChange, type NewView, type ViewChange } from '../src/views/view-change.ts';

export type Flight = testkit.Flight<Message>;

type Of<T extends Message['t']> = T extends VoteMessage['t'] ? VoteMessage : Extract<Message, { t: T }>;

/** Of the view change, microseconds. */
export const TIMEOUT = 100_000;

export class Cluster extends testkit.SignedCluster<Message> {
  constructor(weights: Readonly<Record<NodeId, number>> | number = 4, config: Record<string, unknown> = {}) {
    super(weights, {
      viewChangeTimeoutMs: TIMEOUT / 1000,
      retransmitMs: 20,
      heartbeatMs: 1000,
      checkpointInterval: 4,
      watermarkWindow: 12,
      batchDelayMs: 0,
      checkpointRetention: 0,
      ...config,
    });
    this.begin();
  }

  protected create(init: MechanismInit, image: DurableImage): ConsensusMechanism<'total-order'> {
    return plugin.create(init, image);
  }

  protected encode(message: Message): Uint8Array {
    return encodeMessage(message, this.setup.shape);
  }

  protected decode(bytes: Uint8Array): Message | string {
    return decodeMessage(bytes, this.setup.shape);
  }

  protected get domain(): string {
    return `pbft/1/${hashKey(this.setup.genesis).slice(0, 32)}`;
  }

  get setup() {
    return makeSetup(this.init(this.ids[0]!, 0), new Map());
  }

  signStatement(signer: NodeId, statement: Statement): Uint8Array {
    return this.sign(signer, encodeStatement(statement));
  }

  certificate<S extends Statement>(statement: S, signers: readonly NodeId[]) {
    return makeCertificate(statement, new Map(signers.map((id) => [id, this.signStatement(id, statement)])));
  }

  /** A request of a faulty origin. */
  request(origin: NodeId, number: number, text: string): SignedBatch {
    return this.bundle(origin, number, 'append', new Uint8Array(Buffer.from(text)));
  }

  bundle(origin: NodeId, number: number, kind: OperationKind, value: Uint8Array): SignedBatch {
    const operations = [{ kind, session: 0, sequence: 0, value }];
    const { id } = makeSignedBatch(origin, 9, number, operations);
    return makeSignedBatch(origin, 9, number, operations, this.sign(origin, batchStatement(id)));
  }

  prePrepare(view: number, number: number, bundles: readonly SignedBatch[]): Message {
    const { digest } = makeBatch(bundles);
    const primary = this.ids[view % this.ids.length]!;
    const signature = this.signStatement(primary, { t: 'PRE-PREPARE', view, number, digest });
    return { t: 'PRE-PREPARE', view, number, ids: bundles.map(({ id }) => id), digest, signature };
  }

  vote(t: 'PREPARE' | 'COMMIT', voter: NodeId, view: number, number: number, digest: Uint8Array): Message {
    return { t, view, number, digest, signature: this.signStatement(voter, { t, view, number, digest }) };
  }

  viewChange(sender: NodeId, view: number, claims: Partial<ViewChange> = {}): ViewChange {
    const stable = this.certificate({ t: 'CHECKPOINT', number: 0, digest: this.setup.genesis }, []);
    const fields = { sender, view, stable, prepared: [], prePrepared: [], ...claims };
    return makeViewChange(fields, this.sign(sender, makeViewChange(fields).payload));
  }

  /** Of view changes, or of empty ones of these members. */
  newView(signer: NodeId, view: number, from: readonly (ViewChange | NodeId)[]): NewView {
    const changes = from.map((one) => (typeof one === 'string' ? this.viewChange(one, view) : one));
    const { digest } = makeNewView(view, changes);
    return makeNewView(view, changes, this.signStatement(signer, { t: 'NEW-VIEW', view, digest }));
  }

  /** The application's snapshot after `index`, on every replica that is up. */
  compact(index: number): void {
    for (const { id, up } of this.hosts.values())
      if (up) this.input(id, { t: 'compact', index, state: new Uint8Array([index]) });
    this.settle();
  }

  sentBy<T extends Message['t']>(from: NodeId, t: T): Of<T>[] {
    const own = this.sent.filter((flight) => flight.from === from && flight.message.t === t);
    return own.map(({ message }) => message as Of<T>);
  }
}
