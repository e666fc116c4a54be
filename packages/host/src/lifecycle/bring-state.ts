import type { KeyedValues } from '@hypersync/interface';
import type { News } from '../primitives/notifier.ts';
import { outcomeOf } from '../driver/node-driver.ts';
import { offerOf } from '../state/awaited-state.ts';
import { firstReading } from './state-transfer.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';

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
