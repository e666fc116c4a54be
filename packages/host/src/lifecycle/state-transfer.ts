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
 * How the next epoch begins, out of how this one ended: the stop sign describes it, the state comes from here. Clients have written since the
 * rehearsal; where the next mechanism cannot hold that, all members find so, and go on as they were.
 */
export async function entranceTo(
  member: EpochMember,
  end: Sealed,
  { plugin: pluginOf }: Pick<NodeParts, 'plugin'>,
  rehearsal: Pick<Rehearsal, 'takes'>,
): Promise<Entrance> {
  const wanted = decodeEpoch(end.sign.metadata, 'The stop sign');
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
  // Whom evidence in the log convicts has no vote from here on.
  const members = epoch.members.filter(({ id }) => !convicted.some((one) => one.member === id));
  const next = { epoch: { ...epoch, members }, convictions: [...(before.convictions ?? []), ...convicted] };
  if (endsAlike(from)) return { beginning: { ...next, carried: await carry(member, end.state, to) }, offer: null };
  if (from.id === to.id && from.guarantee === 'register')
    return { beginning: { ...next, carried: { kind: 'own', state: end.state } }, offer: null };
  const offer = from.guarantee === 'approximate' ? member.lastOutput : await entriesOf(member, end.state);
  const kind = to.guarantee === 'total-order' ? 'awaited' : 'nothing';
  return { beginning: { ...next, carried: { kind } }, offer };
}

/** The application's state as an epoch begins. */
export function stateAt({ epoch, carried }: Beginning, machine: StateMachine): ReplicatedState {
  const state = new ReplicatedState(machine);
  state.enter(epoch.number);
  if (carried.kind === 'application') state.restore(0, carried.snapshot);
  if (carried.kind === 'keyed') machine.load?.(carried.entries);
  if (carried.kind === 'awaited') state.await();
  return state;
}

/** Throws HS-2053 for an application whose state another kind of mechanism cannot take over, or give back. */
export function checkForm(machine: StateMachine, from: Descriptor, to: Descriptor): void {
  const [ordered, orders] = [from, to].map(({ guarantee }) => guarantee === 'total-order');
  const able = ordered === orders || (ordered ? 'entries' in machine : 'load' in machine);
  if (able) return;
  const what = 'The state machine of this application has no form by keys, which the move needs (entries, load).';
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

/** Reads a state that the member sealed, also a copy of it. */
export async function entriesOf(member: EpochMember, sealed: Uint8Array): Promise<readonly KeyedValues[]> {
  const entries = decodeEntriesReply(await member.realm.call('entries', sealed));
  if (entries !== null) return entries;
  throw new HyperSyncError(
    codes.pluginViolatedInterface,
    `${member.descriptor.id} cannot read the state that it sealed.`,
  );
}

/** The first reading of approximate agreement: the point that the epoch before left, where it left one. */
export function firstReading(entries: readonly KeyedValues[]): readonly number[] | null {
  const value = entries.find(({ key }) => key === DEFAULT_KEY)?.values.at(-1);
  return value === undefined ? null : readPoint(value);
}

/** As people write it: `[0.5, 2]`. */
function readPoint(value: Uint8Array): readonly number[] | null {
  try {
    const point: unknown = JSON.parse(Buffer.from(value).toString());
    return Array.isArray(point) && point.length > 0 && point.every(Number.isFinite) ? (point as number[]) : null;
  } catch {
    return null;
  }
}

const RETRY_MS = 50;
/** Of a part of the offered state, unless the mechanism is configured to take less. */
const PART_BYTES = 256 * 1024;
const LEAST_BYTES = 64;

/** Gives a new epoch what the last one left here, where its own protocol must settle it. Ends when that is done or `over`. */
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
  // It was not there when the epoch ended. An empty offer would be the quickest of all.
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
      // Once more from the beginning, as another offer.
      partBytes /= 2;
      parts = offerOf(offer, partBytes);
      [session, sequence] = [session + 1, 1];
    } else await options.news.next(RETRY_MS);
  }
}
