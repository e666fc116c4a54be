/** @file The epochs of approximate agreement. Their state is a point, which each member carries into the next. */
import { NO_SESSION_ID, type Descriptor, type KeyedValues } from '@hypersync/interface';
import { DEFAULT_KEY, Store, type Machine } from '@hypersync/state';
import { outcomeOf } from '../driver/outcome-listener.ts';
import { exportsState } from '../plugins/requests.ts';
import { asPlainEntries, scanEntries, withoutTypes } from './entries.ts';
import type { EpochKind, Replica } from './epoch-kind.ts';
import { offerTo, OWN_STATE } from './own-state.ts';

/** The key under which an offer to the same mechanism holds the `saved` form of the result. */
const SAVED_KEY = '\0saved';

/** The kind of epoch whose members agree on a point. */
export const AGREED_POINT: EpochKind = {
  ...OWN_STATE,
  waitsFor: 'rounds',
  votesOn: 'stop-sign',
  repairsFromAnyMember: () => false,

  holdsKeys: false,
  capacity: () => 0,
  entries: async (member, form) =>
    exportsState(member.deps.plugin) ? scanEntries(member, form) : asPlainEntries(member.lastOutput),

  canHandOver: (next) => next.hasLog || next === AGREED_POINT,
  entriesToImport: async () => null,
  handOver: (member, _sealed, next) => offerTo(member, next, () => finalResult(member, next.descriptor)),

  fitProblem: async () => null,
  importProblem: () => null,
  maxValueBytes: () => Number.POSITIVE_INFINITY,
  takeFrom,
  restore: async () => null,
  offer(member, offer) {
    const { transferred } = member.genesis;
    return inheritResult(member, transferred.kind === 'keyed' ? transferred.entries : (offer ?? []));
  },
};

/**
 * Returns the entries that may hold a point. The built-in store may be too large to read, and only one of its keys can
 * hold a point.
 */
function takeFrom(machine: Machine): readonly KeyedValues[] {
  if (!(machine instanceof Store)) return machine.entries?.() ?? [];
  const values = machine.read(DEFAULT_KEY);
  return values.length === 0 ? [] : [{ key: DEFAULT_KEY, values }];
}

/** Returns a sealed member's last result, as its offer to the next epoch. */
async function finalResult(member: Replica, to: Descriptor): Promise<readonly KeyedValues[]> {
  const entries = await member.kind.entries(member, 'saved');
  const saved = entries.find(({ key }) => key === DEFAULT_KEY)?.values.at(-1)?.saved;
  const offer = withoutTypes(entries);
  return saved === undefined || to.id !== member.descriptor.id
    ? offer
    : [{ key: SAVED_KEY, values: [saved] }, ...offer];
}

/**
 * Gives the mechanism the point that the previous epoch left under the default key, as a result and not as a reading. A
 * plugin without `exports` can take the point only as an input. In both cases, the plugin refuses a point outside its
 * space.
 */
async function inheritResult(member: Replica, entries: readonly KeyedValues[]): Promise<void> {
  const valueOf = (wanted: string): Uint8Array | undefined => entries.find(({ key }) => key === wanted)?.values.at(-1);
  const value = valueOf(DEFAULT_KEY) ?? new Uint8Array();
  const point = readPoint(value);
  if (point === null) return;
  if (!exportsState(member.deps.plugin)) {
    await outcomeOf((listener) => member.driver.propose(listener, { kind: 'input', value: point }, NO_SESSION_ID, 0));
    return;
  }

  const saved = valueOf(SAVED_KEY);
  const values = [{ value, ...(saved !== undefined && { saved }) }];
  const request = { type: 'import', entries: [{ key: DEFAULT_KEY, values }] } as const;
  await outcomeOf((listener) => member.driver.request(listener, { request, session: NO_SESSION_ID, sequence: 0 }));
}

/** Parses a point written as a JSON array, such as `[0.5, 2]`. Returns null for any other value. */
function readPoint(value: Uint8Array): readonly number[] | null {
  try {
    const point: unknown = JSON.parse(Buffer.from(value).toString());
    return Array.isArray(point) && point.length > 0 && point.every(Number.isFinite) ? (point as number[]) : null;
  } catch (thrown) {
    if (thrown instanceof SyntaxError) return null;
    throw thrown;
  }
}
