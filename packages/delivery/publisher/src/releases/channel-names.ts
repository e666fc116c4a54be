/** @file Checks the names of channels, and points out mistyped ones. */
import { codes, HyperSyncError } from '@hypersync/base';
import { nearestOf } from '@hypersync/document-parser';
import type { CatalogState } from '../tree/catalog-state.ts';
import { findChannel } from './history.ts';
import type { ChannelRecord } from './records.ts';

const MAX_CHANNELS = 16;

/** Checks the name of a channel, and that there is room for it. @throws HS-1002 or HS-1791. */
export function checkChannel(state: CatalogState, name: string): void {
  if (!/^[a-z][a-z0-9-]{0,31}$/.test(name)) {
    throw new HyperSyncError(
      codes.invalidUsage,
      `${JSON.stringify(name.slice(0, 40))} is not a valid name for a channel.`,
      { hint: 'Use up to 32 lower-case letters, digits and hyphens, starting with a letter.' },
    );
  }
  if (findChannel(state, name) !== null || Object.keys(state.channels ?? {}).length < MAX_CHANNELS) return;
  throw new HyperSyncError(codes.releaseRefused, `There are already ${MAX_CHANNELS} channels, which is the limit.`, {
    hint: 'Remove one with hyper-publish channel remove.',
  });
}

/** Returns the existing channel whose name is closest to `name`, or null if none is close. */
export function similarChannel({ channels = {} }: CatalogState, name: string): string | null {
  return nearestOf(name, Object.keys(channels));
}

/** Looks up a channel. @throws HS-1790 if it does not exist. */
export function requireChannel(state: CatalogState, name: string): ChannelRecord {
  const channel = findChannel(state, name);
  if (channel !== null) return channel;
  const known = Object.keys(state.channels ?? {});
  const similar = similarChannel(state, name);
  const hint = similar === null ? `The channels are: ${known.join(', ')}.` : `Did you mean ${similar}?`;
  throw new HyperSyncError(codes.releaseNotFound, `There is no channel ${JSON.stringify(name.slice(0, 40))}.`, {
    hint,
  });
}

/** Warns of each new channel whose name is close to an existing one. Names that differ only in digits are a series. */
export function mistypedChannels(before: CatalogState, after: CatalogState): readonly string[] {
  const known = Object.keys(before.channels ?? {});
  const pattern = (name: string): string => name.replaceAll(/\d+/g, '0');
  return Object.keys(after.channels ?? {}).flatMap((name) => {
    const similar = known.some((other) => pattern(other) === pattern(name)) ? null : similarChannel(before, name);
    if (similar === null) return [];
    return [
      `${name} is a new channel, which no host follows. Did you mean ${similar}? It does not change. To remove the new channel, run:\n  hyper-publish channel remove ${name}`,
    ];
  });
}
