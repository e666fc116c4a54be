import { toHex } from '@hypersync/base';
import { assertOptions } from '@hypersync/base/options';
import { Prng } from '@hypersync/consensus-kit';
import type {
  ConsensusMechanism,
  Effects,
  Guarantee,
  Input,
  MechanismInit,
  MechanismPlugin,
} from '@hypersync/interface';
import { mutateBytes, randomBytes } from '../attackers/attackers.ts';
import { smallestSize } from './campaign.ts';
import { capture, type Captured } from './captured.ts';
import { costProblem } from './cost.ts';
import { COMPLIANCE_OPTIONS, type ComplianceOptions } from './options.ts';

/** The names of the checks that `stateProblem` can run. All except `cost` examine a single mechanism instance. */
export const STATE_CHECKS = [
  'clone',
  'fingerprint',
  'observer',
  'garbage',
  'stray-completion',
  'image',
  'cost',
] as const;
/** The name of a check that `stateProblem` can run. */
export type StateCheck = (typeof STATE_CHECKS)[number];

/** The seed of the run from which the mechanism's state is captured. */
const CAPTURE_SEED = 11;

/**
 * Runs one check on a state captured from a fault-free run, or for `cost`, on the traffic of such runs. Returns a
 * description of the problem, or null.
 */
export function stateProblem<G extends Guarantee>(options: ComplianceOptions<G>, check: StateCheck): string | null {
  assertOptions('stateProblem', options, COMPLIANCE_OPTIONS);
  const size = smallestSize(options);
  if (check === 'cost') return costProblem(options, size);
  const captured = capture(options, size, CAPTURE_SEED);
  switch (check) {
    case 'clone':
      return cloneProblem(captured);
    case 'fingerprint':
      return fingerprintProblem(captured);
    case 'observer':
      return observerProblem(captured);
    case 'garbage':
      return garbageProblem(options.plugin, captured);
    case 'stray-completion':
      return strayCompletionProblem(captured);
    case 'image':
      return imageProblem(options.plugin, captured);
  }
}

/** Checks that clones share no mutable state, and that equal clones respond equally to the same inputs. */
export function cloneProblem<G extends Guarantee>({
  mechanism,
  steps,
  fingerprint: before,
}: Captured<G>): string | null {
  if (toHex(mechanism.fingerprint()) !== before) return 'A clone changed when its original stepped.';
  const [a, b] = [mechanism.clone(), mechanism.clone()];
  if (toHex(a.fingerprint()) !== before) return 'A clone has a different fingerprint than its original.';
  for (const [i, { now, inputs }] of steps.entries()) {
    const untouched = toHex(b.fingerprint());
    const effects = serializeEffects(a.step(now, inputs));
    if (toHex(b.fingerprint()) !== untouched)
      return `A step of one clone changed another clone (inputs: ${inputs.map(({ t }) => t).join(', ')}).`;
    if (serializeEffects(b.step(now, inputs)) !== effects)
      return `Two equal clones returned different effects in step ${i}.`;
    if (toHex(a.fingerprint()) !== toHex(b.fingerprint()))
      return `Two equal clones have different fingerprints after step ${i}.`;
  }
  if (toHex(mechanism.fingerprint()) !== before) return 'The original changed when its clones stepped.';
  return toHex(a.fingerprint()) === before ? `The fingerprint did not change in ${steps.length} steps.` : null;
}

/**
 * Checks that inputs that leave no mark on the fingerprint do not affect later behaviour. The explorer depends on this,
 * because it skips states whose fingerprint it has already seen.
 */
export function fingerprintProblem<G extends Guarantee>({ mechanism, steps }: Captured<G>): string | null {
  const state = mechanism.clone();
  for (const [i, { now, inputs }] of steps.entries()) {
    const without = state.clone();
    without.step(now, [{ t: 'time' }]);
    state.step(now, inputs);
    if (toHex(without.fingerprint()) !== toHex(state.fingerprint())) continue;
    const changed = state.clone();
    for (const { now: later, inputs: next } of steps.slice(i + 1))
      if (serializeEffects(without.step(later, next)) !== serializeEffects(changed.step(later, next)))
        return `The fingerprint omits state that a step changed (inputs: ${inputs.map(({ t }) => t).join(', ')}), and that state affected a later step.`;
  }
  return null;
}

/** Checks that `status`, `nextDeadline` and `clone` have no side effects. */
export function observerProblem<G extends Guarantee>({ mechanism }: Captured<G>): string | null {
  const before = toHex(mechanism.fingerprint());
  const first = JSON.stringify(mechanism.status());
  mechanism.nextDeadline();
  mechanism.clone().status();
  if (JSON.stringify(mechanism.status()) !== first)
    return 'Two consecutive calls of status() returned different results.';
  return toHex(mechanism.fingerprint()) === before
    ? null
    : 'Calling status(), nextDeadline() or clone() changed the fingerprint.';
}

/**
 * Checks that random and mutated messages from peers and non-members never cause an exception, and that random ones
 * never cause a delivery or resolve a request.
 */
export function garbageProblem<G extends Guarantee>(
  plugin: MechanismPlugin<G>,
  { mechanism, now, wire, peers }: Captured<G>,
): string | null {
  const random = new Prng(5);
  const victim = mechanism.clone();
  for (let i = 0; i < 1500; i++) {
    const noise = i % 3 === 0 || wire.length === 0;
    const bytes = noise ? randomBytes(random) : mutateBytes(random.pick(wire), random);
    const from = i % 50 === 0 ? 'outsider' : random.pick(peers);
    const description = attempt(() => plugin.describeMessage(bytes));
    if (typeof description !== 'string')
      return `describeMessage threw on message 0x${toHex(bytes)}: ${String(description.error)}`;
    const effects = attempt(() => victim.step(now + i, [{ t: 'message', from, bytes }]));
    if ('error' in effects) return `step threw on message 0x${toHex(bytes)}: ${String(effects.error)}`;
    if (noise && effects.resolve.length + effects.deliver.length > 0)
      return `The random bytes 0x${toHex(bytes)} caused a delivery or resolved a request.`;
  }
  return null;
}

/** Checks that the mechanism ignores completions that it never requested, or requested before a restart. */
export function strayCompletionProblem<G extends Guarantee>({ mechanism, now }: Captured<G>): string | null {
  const victim = mechanism.clone();
  const token = 2 ** 45;
  const inputs: Input<G>[] = [
    { t: 'durable', token: 0 },
    { t: 'signed', token, signature: new Uint8Array(32) },
    { t: 'verified', token, valid: true },
    { t: 'suspicion', node: 'outsider', phi: 99 },
  ];
  for (const input of inputs) {
    const effects = attempt(() => victim.step(now, [input]));
    if ('error' in effects) return `An unexpected "${input.t}" input caused an exception: ${String(effects.error)}`;
    if (effects.deliver.length > 0) return `An unexpected "${input.t}" input caused a delivery.`;
  }
  return null;
}

/** Ways in which a disk, a backup or an operator can corrupt one record. */
const DAMAGES: Readonly<Record<string, (bytes: Uint8Array, random: Prng) => Uint8Array | null>> = {
  emptied: () => new Uint8Array(0),
  truncated: (bytes, random) => bytes.slice(0, random.nextInt(Math.max(1, bytes.length))),
  'extended by one byte': (bytes) => Uint8Array.of(...bytes, 7),
  noise: (bytes, random) => Uint8Array.from(bytes, () => random.nextInt(256)),
  mutated: (bytes, random) => mutateBytes(bytes, random),
  missing: () => null,
};
const RECORDS_DAMAGED = 30;

/**
 * Checks that a mechanism with one corrupt record either throws a deliberate error, at startup or when it reads the
 * record, or continues without a gap in its deliveries. Detecting all corruption is the job of the driver's checksums.
 */
export function imageProblem<G extends Guarantee>(
  plugin: MechanismPlugin<G>,
  { init, image, steps }: Pick<Captured<G>, 'init' | 'image' | 'steps'>,
): string | null {
  const random = new Prng(6);
  const whole = attempt(() => plugin.create(init, image));
  if ('error' in whole) return `create threw on an intact image: ${String(whole.error)}`;
  for (const key of random.sample([...image.keys()], RECORDS_DAMAGED))
    for (const [damage, inflict] of Object.entries(DAMAGES)) {
      const bytes = inflict(image.get(key)!, random);
      const damaged = new Map(image);
      if (bytes === null) damaged.delete(key);
      else damaged.set(key, bytes);
      const started = attempt(() => plugin.create(init, damaged));
      if ('error' in started) {
        if (isDeliberateError(started.error)) continue;
        return `Record "${key}" (${damage}): create failed with ${String(started.error)} instead of a deliberate error.`;
      }
      const problem = restartProblem(started, init, steps);
      if (problem !== null) return `Record "${key}" (${damage}): the mechanism started, but then ${problem}.`;
    }
  return null;
}

/** Distinguishes a deliberate error from an accidental one, such as a property access on undefined. */
function isDeliberateError(error: unknown): boolean {
  return error instanceof Error && !(error instanceof TypeError) && !(error instanceof ReferenceError);
}

function restartProblem<G extends Guarantee>(
  mechanism: ConsensusMechanism<G>,
  init: MechanismInit,
  steps: Captured<G>['steps'],
): string | null {
  let { applied } = init;
  const first: Captured<G>['steps'][number] = { now: init.now, inputs: [{ t: 'time' }] };
  for (const { now, inputs } of [first, ...steps]) {
    const effects = attempt(() => mechanism.step(now, inputs));
    if ('error' in effects) return isDeliberateError(effects.error) ? null : `step threw ${String(effects.error)}`;
    if (effects.install !== null) applied = effects.install.index;
    for (const { position } of effects.deliver) {
      if (position.class !== 'total-order') continue;
      if (position.index !== applied + 1) return `delivered index ${position.index} after ${applied}`;
      applied = position.index;
    }
  }
  const seen = attempt(() => [mechanism.status(), mechanism.fingerprint()]);
  return 'error' in seen ? `status() or fingerprint() threw ${String(seen.error)}` : null;
}

function attempt<T>(run: () => T): T | { readonly error: unknown } {
  try {
    return run();
  } catch (error) {
    return { error };
  }
}

/** Serializes effects for comparison, with byte arrays in hex. */
function serializeEffects<G extends Guarantee>(effects: Effects<G>): string {
  return JSON.stringify(effects, (_key, value: unknown) => (value instanceof Uint8Array ? toHex(value) : value));
}
