/**
 * @file Keeps a routine metadata renewal from signing the root or targets version that an open ceremony has proposed.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { codes, isHyperSyncError, LIMITS, parseJson, type JsonValue } from '@hypersync/base';
import { hasSystemCode } from '@hypersync/base/system-error';
import { diskError, readBounded } from '../durable-files.ts';
import type { OfflineRole } from './deferral.ts';

/** For each proposed role, the time until which it is not renewed, in ms since the Unix epoch. */
export type Reservations = Readonly<Partial<Record<OfflineRole, number>>>;

/** A reservation ends this long before the published metadata expires, so that an abandoned ceremony does no harm. */
export const RESERVATION_MARGIN_MS = 14 * 86_400_000;

/** Well above the nesting of any pending change. */
const MAX_DEPTH = 64;

/** Returns the folder in which a workspace keeps its pending changes. */
export function ceremoniesFolder(directory: string): string {
  return join(directory, 'ceremonies');
}

/**
 * Checks whether an open ceremony of a workspace has reserved a role's next version.
 * @throws The error of the disk if a ceremony cannot be read, because it may hold a reservation.
 */
export function isReserved(directory: string, role: OfflineRole, now: number): boolean {
  return listCeremonies(ceremoniesFolder(directory)).some((path) => {
    const reserved = fieldOf(readCeremony(path), 'reserved');
    const until = fieldOf(reserved, role);
    return typeof until === 'number' && now < until;
  });
}

function listCeremonies(folder: string): readonly string[] {
  try {
    return readdirSync(folder)
      .filter((name) => name.endsWith('.json'))
      .map((name) => join(folder, name));
  } catch (cause) {
    if (hasSystemCode(cause, 'ENOENT')) return [];
    throw diskError(folder, cause);
  }
}

/** Returns null if the file is gone or damaged. Such a ceremony cannot be finished, so it reserves nothing. */
function readCeremony(path: string): JsonValue {
  const maxBytes = LIMITS.pendingCeremonyBytes;
  try {
    const bytes = readBounded(path, maxBytes);
    return bytes === null ? null : parseJson(bytes, { maxBytes, maxDepth: MAX_DEPTH, source: path });
  } catch (thrown) {
    const code = isHyperSyncError(thrown) ? thrown.code : null;
    if (code === codes.malformedJson || code === codes.limitExceeded) return null;
    throw thrown;
  }
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined;
}
