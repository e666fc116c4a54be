import type { ResumePosition } from './messages.ts';

/** The text form of a watch cursor: the epoch and index of the last decision seen, and optionally its checksum. */
export const CURSOR_PATTERN = /^(\d{1,15})-(\d{1,15})(?:-([0-9a-f]{8}))?$/;

/** Formats the cursor from which a watch continues at `next`. */
export function formatCursor({ epoch, index, checksum }: ResumePosition): string {
  return `${epoch}-${index - 1}${checksum === undefined ? '' : `-${checksum}`}`;
}

/** Returns the position at which a watch continues after a cursor, or null if the text is not a cursor. */
export function parseCursor(text: string): ResumePosition | null {
  const [, epoch, index, checksum] = CURSOR_PATTERN.exec(text) ?? [];
  return index === undefined ? null : { epoch: Number(epoch), index: Number(index) + 1, checksum };
}
