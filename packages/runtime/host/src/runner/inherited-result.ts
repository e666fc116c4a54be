/** @file Carries the result of approximate agreement from one epoch to the next. */
import type { Descriptor, KeyedValues } from '@hypersync/interface';
import { DEFAULT_KEY } from '@hypersync/state';
import { outcomeOf } from '../driver/outcome-listener.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { readEntries, withoutTypes } from '../migration/data/inspect.ts';
import { exportsState } from '../plugins/requests.ts';

/** In an offer to the same mechanism, holds the `saved` form of the result. */
const SAVED_KEY = '\0saved';

/** Returns a sealed member's last result, as its offer to the next epoch. */
export async function finalResult(member: EpochMember, to: Descriptor): Promise<readonly KeyedValues[]> {
  const entries = await readEntries(member, 'saved');
  const saved = entries.find(({ key }) => key === DEFAULT_KEY)?.values.at(-1)?.saved;
  const offer = withoutTypes(entries);
  return saved === undefined || to.id !== member.descriptor.id
    ? offer
    : [{ key: SAVED_KEY, values: [saved] }, ...offer];
}

/**
 * Gives the mechanism the point that the previous epoch left under the default key, as a result and not as a reading.
 * A plugin without `exports` can take it only as an input. Either refuses a point outside its space.
 */
export async function inheritResult(member: EpochMember, entries: readonly KeyedValues[]): Promise<void> {
  const valueOf = (wanted: string): Uint8Array | undefined => entries.find(({ key }) => key === wanted)?.values.at(-1);
  const value = valueOf(DEFAULT_KEY) ?? new Uint8Array();
  const point = readPoint(value);
  if (point === null) return;
  if (!exportsState(member.deps.plugin)) {
    await outcomeOf((listener) => member.driver.propose(listener, { kind: 'input', value: point }, 0, 0));
    return;
  }

  const saved = valueOf(SAVED_KEY);
  const values = [{ value, ...(saved !== undefined && { saved }) }];
  const request = { type: 'import', entries: [{ key: DEFAULT_KEY, values }] } as const;
  await outcomeOf((listener) => member.driver.request(listener, { request, session: 0, sequence: 0 }));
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
