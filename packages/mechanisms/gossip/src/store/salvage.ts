import { ByteReader } from '@hypersync/consensus-kit';
import type { LaterChanges } from '@hypersync/consensus-kit/salvage';
import { readRumour, type Rumour } from '../rumour.ts';

/** Returns the rumours that the former writers published after the damage in a log, in order. See `Salvage`. */
export function readSalvagedRumours(changes: LaterChanges, former: readonly number[], writers: number): Rumour[] {
  const rumours = [...changes].flatMap(([key, record]) => {
    if (record === null || !key.startsWith('r/')) return [];
    const reader = new ByteReader(record);
    const rumour = readRumour(reader, writers);
    return reader.done() && former.includes(rumour.origin) ? rumour : [];
  });
  return rumours.sort((a, b) => a.origin - b.origin || a.counter - b.counter);
}
