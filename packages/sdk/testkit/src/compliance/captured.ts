import { toHex } from '@hypersync/base';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Guarantee,
  Input,
  MechanismInit,
  MechanismPlugin,
  Micros,
  Token,
} from '@hypersync/interface';
import { Disk } from '../simulator/environment/disk.ts';
import type { SimulationOptions } from '../simulator/options.ts';
import { runSimulation } from '../simulator/simulate.ts';
import { type ComplianceOptions, simulationOf } from './options.ts';

/** A clone of a mechanism taken in the middle of a run, with the steps that the original took next. */
export interface Captured<G extends Guarantee> {
  readonly mechanism: ConsensusMechanism<G>;
  readonly now: Micros;
  /** The mechanism's fingerprint when it was cloned, in hex. The original continued to run afterwards. */
  readonly fingerprint: string;
  readonly steps: readonly { readonly now: Micros; readonly inputs: readonly Input<G>[] }[];
  /** Messages sent by any node in the run. */
  readonly wire: readonly Uint8Array[];
  readonly peers: readonly string[];
  /** The durable state when the clone was taken. Together with `init`, it can restart the node. */
  readonly image: DurableImage;
  readonly init: MechanismInit;
  /** The token of the last batch written before the clone was taken. */
  readonly written: Token;
}

/** The node is cloned after `STEPS_BEFORE` steps. The other constants limit the recorded steps and messages. */
const STEPS_BEFORE = 150;
const STEPS_KEPT = 60;
const MESSAGES_KEPT = 400;

type Copied<G extends Guarantee> = Pick<
  Captured<G>,
  'mechanism' | 'now' | 'fingerprint' | 'image' | 'init' | 'written'
>;

/** Tracks one node's disk, clones the node, and then records its inputs. */
class Recorder<G extends Guarantee> {
  readonly steps: { now: Micros; inputs: readonly Input<G>[] }[] = [];
  readonly wire: Uint8Array[] = [];
  copied: Copied<G> | null = null;
  seen = 0;
  readonly #disk = new Disk();
  #applied = 0;
  #written: Token = 0;

  /** Whether the limits on recorded steps and messages have been reached. */
  get isFull(): boolean {
    return this.steps.length === STEPS_KEPT && this.wire.length === MESSAGES_KEPT;
  }

  before(inner: ConsensusMechanism<G>, init: MechanismInit, now: Micros, inputs: readonly Input<G>[]): void {
    if (++this.seen > STEPS_BEFORE && this.copied === null) {
      const mechanism = inner.clone();
      const fingerprint = toHex(mechanism.fingerprint());
      const image = this.#disk.image();
      const again = { ...init, now, applied: this.#applied };
      this.copied = { mechanism, now, fingerprint, image, init: again, written: this.#written };
    }
    if (this.copied !== null && this.steps.length < STEPS_KEPT) this.steps.push({ now, inputs });
  }

  after({ persist, deliver }: Effects<G>): void {
    if (this.copied !== null) return;
    for (const batch of persist) this.#disk.write(batch);
    this.#written = persist.at(-1)?.token ?? this.#written;
    this.#disk.crash(persist.length); // Makes all batches durable immediately.
    for (const { position } of deliver) if (position.class === 'total-order') this.#applied = position.index;
  }
}

/**
 * Runs a fault-free cluster, clones its first node, and records that node's subsequent steps for replay on clones. The
 * state checks therefore test a state that the protocol really reaches.
 */
export function capture<G extends Guarantee>(options: ComplianceOptions<G>, nodes: number, seed: number): Captured<G> {
  const run = simulationOf(options, nodes, seed);
  // The short form first tries a quarter of the run, because most mechanisms take enough steps in that time.
  const brief = options.short === true ? record(options, { ...run, duration: Math.ceil(run.duration! / 4) }) : null;
  const { copied, seen, steps, wire } = brief?.isFull === true ? brief : record(options, run);
  if (copied === null)
    throw new Error(`Node "n1" took only ${seen} steps in a fault-free run, which is too few to capture its state.`);
  const peers = Array.from({ length: nodes - 1 }, (_, i) => `n${i + 2}`);
  return { ...copied, steps, wire, peers };
}

function record<G extends Guarantee>(options: ComplianceOptions<G>, base: SimulationOptions<G>): Recorder<G> {
  const recorder = new Recorder<G>();
  const tap = (inner: ConsensusMechanism<G>, init: MechanismInit): ConsensusMechanism<G> => ({
    descriptor: inner.descriptor,
    step(now, inputs) {
      const watched = init.self === 'n1';
      if (watched) recorder.before(inner, init, now, inputs);
      const effects: Effects<G> = inner.step(now, inputs);
      if (watched) recorder.after(effects);
      for (const { bytes } of effects.send) if (recorder.wire.length < MESSAGES_KEPT) recorder.wire.push(bytes);
      return effects;
    },
    nextDeadline: () => inner.nextDeadline(),
    status: () => inner.status(),
    fingerprint: () => inner.fingerprint(),
    clone: () => inner.clone(),
  });
  const plugin: MechanismPlugin<G> = {
    ...options.plugin,
    create: (init, image) => tap(options.plugin.create(init, image), init),
  };
  const report = runSimulation({ ...base, plugin, faults: 'none', workload: { ...base.workload, think: [500, 5000] } });
  if (report.violation !== null) throw new Error(`The fault-free run failed: ${report.violation.message}`);
  return recorder;
}
