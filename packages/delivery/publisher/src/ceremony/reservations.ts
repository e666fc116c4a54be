/** @file Keeps a routine renewal from signing the root or targets version that an open ceremony has proposed. */
import { readdirSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { fromUtf8, LIMITS } from '@hypersync/base';
import { readBounded } from '../durable-files.ts';
import type { OfflineRole } from './deferral.ts';

/** For each proposed role, the time until which it is not renewed, in ms since the Unix epoch. */
export type Reservations = Readonly<Partial<Record<OfflineRole, number>>>;

/** A reservation ends this long before the published metadata expires, so that an abandoned ceremony does no harm. */
export const RESERVATION_MARGIN_MS = 14 * 86_400_000;

export function ceremoniesFolder(directory: string): string {
  return join(directory, 'ceremonies');
}

/** Checks whether an open ceremony of a workspace has reserved a role's next version. */
export function isReserved(directory: string, role: OfflineRole, now: number): boolean {
  const folder = ceremoniesFolder(directory);
  if (!existsSync(folder)) return false;
  return readdirSync(folder).some((name) => now < (readReservations(join(folder, name))[role] ?? 0));
}

/** A damaged ceremony cannot be finished, so it reserves nothing. */
function readReservations(path: string): Reservations {
  try {
    const text = fromUtf8(readBounded(path, LIMITS.pendingCeremonyBytes) ?? new Uint8Array());
    return (JSON.parse(text) as { reserved?: Reservations }).reserved ?? {};
  } catch {
    return {};
  }
}
