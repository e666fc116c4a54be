/** @file How much state a plugin's sandbox must be able to hold. */
import {
  currentSettings,
  resolveLimit,
  type Descriptor,
  type DurableImage,
  type MechanismInit,
} from '@hypersync/interface';

/** The limit that is assumed for a plugin that has a state but does not say how large it gets. */
const ASSUMED_LIMIT_BYTES = 64 * 1024 * 1024;
/** A member holds a second state while it receives or exports one. */
const MIN_STATES = 2;
/** Keeps the limits of a large cluster low enough to stop a runaway plugin. */
const MAX_STATES = 8;

/** Returns the size at which a mechanism refuses to grow its own state, or null if that is unknown. */
export function stateLimitOf(descriptor: Descriptor, recorded: MechanismInit['config']): number | null {
  const config = currentSettings(descriptor, recorded);
  const conventional = config['maxStateBytes'] ?? config['maxBytes'];
  const undeclared = typeof conventional === 'number' && conventional > 0 ? conventional : null;
  return resolveLimit(descriptor.limits?.stateBytes, config) ?? undeclared;
}

/**
 * Returns the bytes of state for which a sandbox needs room.
 *
 * @param writers How many members can each fill the limit before their states merge.
 * @param storedBytes The encoded state with which the member starts. It can exceed a limit that was lowered.
 */
export function stateCapacity(
  descriptor: Descriptor,
  config: MechanismInit['config'],
  writers: number,
  storedBytes = 0,
): number {
  const states = Math.min(Math.max(writers, MIN_STATES), MAX_STATES);
  const limit = stateLimitOf(descriptor, config) ?? ASSUMED_LIMIT_BYTES;
  return Math.max(states * limit, MIN_STATES * storedBytes);
}

/** Returns the size of the keys and values on a mechanism's disk. */
export function imageBytes(image: DurableImage): number {
  return image.entries().reduce((sum, [key, value]) => sum + key.length + value.length, 0);
}
