import { toHex } from '@hypersync/base';
import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { ConsensusMechanism, CryptoRequest, Effects, Guarantee, Input, Micros } from '@hypersync/interface';
import { Prng } from '@hypersync/consensus-kit';
import { mutateBytes, randomBytes } from '../attackers/attackers.ts';
import { collectGarbage } from '../collect-garbage.ts';
import { smallestSize } from './campaign.ts';
import { capture, type Captured } from './captured.ts';
import { COMPLIANCE_OPTIONS, type ComplianceOptions } from './options.ts';

/** The result of `fuzz`. */
export interface FuzzReport {
  readonly inputs: number;
  /** Describes the first exception, excessive memory growth or slow step. Null if there was none. */
  readonly problem: string | null;
  /** Memory growth since the start, in bytes. `slowest` is the CPU time of the slowest step, in ms. */
  readonly growth: number;
  readonly slowest: number;
  /** The node's final fingerprint, in hex. It depends only on the code and the messages. */
  readonly fingerprint: string;
}

/** The resource limits that `fuzz` enforces. */
export interface FuzzLimits {
  /**
   * Allowed memory growth, in bytes. More suggests that the node retains invalid messages without a bound.
   * @default 64 MiB
   */
  readonly growth?: number;
  /**
   * Allowed CPU time per step, in microseconds. The default leaves time for a garbage collection.
   * @default 500000
   */
  readonly step?: Micros;
}

const MAX_GROWTH = 64 << 20;
const LONGEST_STEP: Micros = 500_000;
const INPUTS_PER_MEMORY_CHECK = 50_000;
const SIGNATURE = new Uint8Array(32);

const FUZZ_LIMITS: OptionRules<FuzzLimits> = { growth: 'number?', step: 'number?' };

/**
 * Sends `inputs` random, mutated and replayed messages to one node captured in the middle of a run. The senders are
 * peers and non-members. Signature verification succeeds half of the time, because a Byzantine member can sign
 * anything.
 */
export function fuzz<G extends Guarantee>(
  options: ComplianceOptions<G>,
  inputs: number,
  seed: number,
  limits: FuzzLimits = {},
): FuzzReport {
  assertOptions('fuzz', options, COMPLIANCE_OPTIONS);
  assertOptions('fuzz', limits, FUZZ_LIMITS);
  const captured = capture(options, smallestSize(options), 11);
  const victim = new FuzzedNode(options, captured, seed);
  const before = memoryInUse();
  let growth = 0;
  let done = 0;
  let problem: string | null = null;
  while (done < inputs && problem === null) {
    problem = victim.feed();
    if (victim.slowest > (limits.step ?? LONGEST_STEP))
      problem ??= `Processing message ${victim.slowestMessage} took ${(victim.slowest / 1000).toFixed(0)} ms.`;
    done++;
    if (done % INPUTS_PER_MEMORY_CHECK !== 0 && done < inputs) continue;
    growth = memoryInUse() - before;
    if (growth > (limits.growth ?? MAX_GROWTH))
      problem ??= `Memory use grew by ${growth} bytes after ${done} fuzzed messages.`;
  }
  return { inputs: done, problem, growth, slowest: victim.slowest / 1000, fingerprint: victim.fingerprint };
}

function memoryInUse(): number {
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

class FuzzedNode<G extends Guarantee> {
  readonly #options: ComplianceOptions<G>;
  readonly #captured: Captured<G>;
  readonly #mechanism: ConsensusMechanism<G>;
  readonly #random: Prng;
  #answers: Input<G>[] = [];
  #now: Micros;
  /** CPU time of the slowest step, in microseconds. */
  slowest = 0;
  slowestMessage = '';

  constructor(options: ComplianceOptions<G>, captured: Captured<G>, seed: number) {
    this.#options = options;
    this.#captured = captured;
    this.#mechanism = captured.mechanism.clone();
    this.#now = captured.now;
    if (captured.written > 0) this.#answers.push({ t: 'durable', token: captured.written });
    this.#random = new Prng(seed, 13);
  }

  get fingerprint(): string {
    return toHex(this.#mechanism.fingerprint());
  }

  /** Delivers one fuzzed message. Returns a description of the exception if the node threw, and otherwise null. */
  feed(): string | null {
    const random = this.#random;
    const bytes = this.#badMessage();
    const from = random.chance(1, 40) ? 'outsider' : random.pick(this.#captured.peers);
    const inputs: Input<G>[] = [...this.#answers, { t: 'message', from, bytes }];
    if (random.chance(1, 200)) inputs.push({ t: 'time' });
    this.#answers = [];
    this.#now += 50;
    const start = process.threadCpuUsage();
    try {
      this.#options.plugin.describeMessage(bytes);
      this.#answer(this.#mechanism.step(this.#now, inputs));
    } catch (error) {
      return `Message 0x${toHex(bytes.slice(0, 2000))} from node "${from}" caused an exception: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`;
    }
    const { user, system } = process.threadCpuUsage(start);
    const took = user + system;
    if (took <= this.slowest) return null;
    this.slowest = took;
    this.slowestMessage = `0x${toHex(bytes.slice(0, 200))} (${bytes.length} bytes)`;
    return null;
  }

  #badMessage(): Uint8Array {
    const random = this.#random;
    const { wire } = this.#captured;
    if (wire.length === 0 || random.chance(1, 4)) return randomBytes(random);
    let bytes = random.pick(wire);
    for (let times = random.nextInt(4); times > 0; times--) bytes = mutateBytes(bytes, random);
    return bytes;
  }

  #answer({ persist, crypto }: Effects<G>): void {
    for (const { token, sync } of persist) if (sync) this.#answers.push({ t: 'durable', token });
    for (const request of crypto) this.#answers.push(this.#signed(request));
  }

  #signed({ op, token }: CryptoRequest): Input<G> {
    if (op === 'sign') return { t: 'signed', token, signature: SIGNATURE };
    return { t: 'verified', token, valid: this.#random.chance(1, 2) };
  }
}
