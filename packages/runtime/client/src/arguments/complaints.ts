/** @file How the library refuses an argument, or warns of one that it can safely do without. */
import { codes, HyperSyncError } from '@hypersync/base';

/** The most warnings that are remembered, so that names that a program generates cannot fill its memory. */
const MAX_REMEMBERED = 1000;
/** The warnings that `warnOnce` has given. Process warnings are global, so all clients share this set. */
const given = new Set<string>();

/** Returns the error for a call that was refused before anything was sent. */
export function invalidArgument(message: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.invalidArgument, message, { hint });
}

/** Emits a process warning, which Node.js prints to stderr. */
export function warn(message: string): void {
  process.emitWarning(message, 'HyperSyncWarning');
}

/** Like {@link warn}, for a mistake in the program's text, which every later call would repeat. */
export function warnOnce(message: string): void {
  if (given.has(message) || given.size >= MAX_REMEMBERED) return;
  given.add(message);
  warn(message);
}

/** Names the type of a value for a message, as in "a Map". It never shows the value, which may be a secret. */
export function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  const type = typeof value === 'object' ? value.constructor?.name || 'object' : typeof value;
  return `${/^[aeio]/i.test(type) ? 'an' : 'a'} ${type}`;
}

/** Quotes the name of an option or property for a message. */
export function quoted(name: string): string {
  return JSON.stringify(name.slice(0, 60));
}
