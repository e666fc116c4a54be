import type { AbiReader, AbiWriter } from '@hypersync/interface';

/** Why a running member makes no progress: a sync does not end, or its writes do not commit. */
export type Stall = 'disk' | 'commit';

/** A member's report on what delays it. A member without delays sends no vitals. */
export interface Vitals {
  readonly t: 'vitals';
  readonly stall: Stall | null;
  /** The longest delay of a recent or unfinished sync; 0 if it is not notable. */
  readonly syncMs: number;
  /** Whether data is waiting for a link. */
  readonly isSending: boolean;
}

const STALLS = [null, 'disk', 'commit'] as const;

export function writeVitals(writer: AbiWriter, { stall, syncMs, isSending }: Vitals): void {
  writer.byte(STALLS.indexOf(stall));
  writer.uint(syncMs);
  writer.flag(isSending);
}

export function readVitals(reader: AbiReader): Vitals {
  const stall = STALLS[reader.byte()];
  if (stall === undefined) throw new RangeError('unknown kind of stall');
  return { t: 'vitals', stall, syncMs: reader.uint(), isSending: reader.flag() };
}
