import { codes, HyperSyncError } from '@hypersync/base';
import { decodeEntriesReply, type Descriptor, type KeyedValues, type Sealed } from '@hypersync/interface';
import { outcomeOf } from '../driver/node-driver.ts';
import { convictedIn } from '../epoch/convictions.ts';
import { decodeEpoch, type Beginning, type Carried, type Entrance, type Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { endsAlike } from '../epoch/fault-model.ts';
import { holdsState } from '../epoch/state-import.ts';
import type { News } from '../primitives/notifier.ts';
import { offerOf } from '../state/awaited-state.ts';
import { DEFAULT_KEY } from '../state/operations.ts';
import { ReplicatedState } from '../state/replicated-state.ts';
import type { StateMachine } from '../state/state-machine.ts';
import type { NodeParts } from './deps.ts';
import type { Rehearsal } from './preload.ts';

/**
 * Builds the entry into the next epoch from the record in the stop sign and this member's final state. Writes since the
 * preflight may have grown the state beyond what the next mechanism can import. All members then reach that same
 * conclusion, and the new epoch keeps the old mechanism, configuration and members.
 */
export async function entranceTo(
  member: EpochMember,
  end: Sealed,
  { plugin: pluginOf }: Pick<NodeParts, 'plugin'>,
  rehearsal: Pick<Rehearsal, 'takes'>,
): Promise<Entrance> {
  const wanted = decodeEpoch(end.sign.metadata, "The migration's stop sign");
  const plugin = pluginOf(wanted.mechanism);
  const entrance = await entranceOf(member, end, wanted, plugin.descriptor);
  const { carried } = entrance.beginning;
  const inherits = holdsState(plugin.descriptor) && (carried.kind === 'keyed' || carried.kind === 'own');
  if (!inherits || !endsAlike(member.descriptor) || (await rehearsal.takes(plugin, wanted, carried))) return entrance;
  return entranceOf(member, end, { ...member.beginning.epoch, number: wanted.number }, member.descriptor);
}

async function entranceOf(member: EpochMember, end: Sealed, epoch: Epoch, to: Descriptor): Promise<Entrance> {
  const from = member.descriptor;
  const before = member.beginning;
  const convicted = from.guarantee === 'total-order' ? convictedIn(end.state, before.epoch.members) : [];
  // Members convicted by evidence in the log lose their vote from this epoch on.
  const members = epoch.members.filter(({ id }) => !convicted.some((one) => one.member === id));
  const next = { epoch: { ...epoch, members }, convictions: [...(before.convictions ?? []), ...convicted] };
  if (endsAlike(from)) return { beginning: { ...next, carried: await carry(member, end.state, to) }, offer: null };
  if (from.id === to.id && from.guarantee === 'register')
    return { beginning: { ...next, carried: { kind: 'own', state: end.state } }, offer: null };
  const offer = from.guarantee === 'approximate' ? member.lastOutput : await entriesOf(member, end.state);
  const kind = to.guarantee === 'total-order' ? 'awaited' : 'nothing';
  return { beginning: { ...next, carried: { kind } }, offer };
}

/** Returns the application state at the start of an epoch. */
export function stateAt({ epoch, carried }: Beginning, machine: StateMachine): ReplicatedState {
  const state = new ReplicatedState(machine);
  state.enter(epoch.number);
  if (carried.kind === 'application') state.restore(0, carried.snapshot);
  if (carried.kind === 'keyed') machine.load?.(carried.entries);
  if (carried.kind === 'awaited') state.await();
  return state;
}

/**
 * Checks that the state machine can export or import key-value entries, if the migration leaves or enters total order.
 *
 * @throws HS-2053 if it lacks the required method.
 */
export function checkForm(machine: StateMachine, from: Descriptor, to: Descriptor): void {
  const [ordered, orders] = [from, to].map(({ guarantee }) => guarantee === 'total-order');
  const able = ordered === orders || (ordered ? 'entries' in machine : 'load' in machine);
  if (able) return;
  const what =
    "This migration transfers the state as key-value entries, but the application's state machine lacks the method for it: entries() to export, load() to import.";
  throw new HyperSyncError(codes.migrationNotPossible, what);
}

async function carry(member: EpochMember, sealed: Uint8Array, to: Descriptor): Promise<Carried> {
  const from = member.descriptor;
  if (from.guarantee === 'total-order') {
    if (to.guarantee === 'total-order') return { kind: 'application', snapshot: member.state.snapshot() };
    return { kind: 'keyed', entries: member.state.machine.entries?.() ?? [] };
  }
  if (from.id === to.id) return { kind: 'own', state: sealed };
  return { kind: 'keyed', entries: await entriesOf(member, sealed) };
}

/** Has the plugin convert a sealed state into key-value entries. */
export async function entriesOf(member: EpochMember, sealed: Uint8Array): Promise<readonly KeyedValues[]> {
  const entries = decodeEntriesReply(await member.realm.call('entries', sealed));
  if (entries !== null) return entries;
  throw new HyperSyncError(
    codes.pluginViolatedInterface,
    `Mechanism "${member.descriptor.id}" cannot read its own sealed state.`,
  );
}

/**
 * Returns the first input for approximate agreement: the point that the previous epoch left under the default key, if
 * any.
 */
export function firstReading(entries: readonly KeyedValues[]): readonly number[] | null {
  const value = entries.find(({ key }) => key === DEFAULT_KEY)?.values.at(-1);
  return value === undefined ? null : readPoint(value);
}

/** Parses a point written as a JSON array, such as `[0.5, 2]`. */
function readPoint(value: Uint8Array): readonly number[] | null {
  try {
    const point: unknown = JSON.parse(Buffer.from(value).toString());
    return Array.isArray(point) && point.length > 0 && point.every(Number.isFinite) ? (point as number[]) : null;
  } catch {
    return null;
  }
}

const RETRY_MS = 50;
/** Initial chunk size for an offered state. It is halved while the mechanism rejects chunks as too large. */
const PART_BYTES = 256 * 1024;
const LEAST_BYTES = 64;

/**
 * Proposes this member's final state of the previous epoch, if the new epoch must agree on its initial state. Returns
 * when the offer is committed, a state has been chosen, or `cancelled` returns true.
 */
export async function bringState(
  member: EpochMember,
  offer: readonly KeyedValues[] | null,
  options: { readonly session: number; readonly news: News; readonly over: () => boolean },
): Promise<void> {
  const { carried } = member.beginning;
  if (member.descriptor.guarantee === 'approximate') {
    const reading = firstReading(carried.kind === 'keyed' ? carried.entries : (offer ?? []));
    if (reading !== null)
      await outcomeOf((holder) => member.driver.propose(holder, { kind: 'input', value: reading }, 0, 0));
    return;
  }
  // This member did not see the previous epoch end. It must not offer an empty state, which would complete first and
  // win.
  if (offer === null) return;
  let { session } = options;
  let partBytes = PART_BYTES;
  let parts = offerOf(offer, partBytes);
  for (let sequence = 1; sequence <= parts.length;) {
    if (member.state.complete || options.over()) return;
    const op = { kind: 'append', value: parts[sequence - 1]! } as const;
    const outcome = await outcomeOf((holder) => member.driver.propose(holder, op, session, sequence));
    if (outcome.kind === 'committed') sequence++;
    else if (outcome.kind === 'rejected' && outcome.reason === 'too-large' && partBytes > LEAST_BYTES) {
      // Start over with smaller chunks, as a new offer under a new session.
      partBytes /= 2;
      parts = offerOf(offer, partBytes);
      [session, sequence] = [session + 1, 1];
    } else await options.news.next(RETRY_MS);
  }
}
