/** @file How the library refuses an argument. */
import { codes, HyperSyncError } from '@hypersync/base';

/** Returns the error for a call that was refused before anything was sent. */
export function invalidArgument(message: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.invalidArgument, message, { hint });
}

/** Quotes the name of an option or property for a message. */
export function quoted(name: string): string {
  return JSON.stringify(name.slice(0, 60));
}
