/** @file What an issuer tells an invited host before it joins. */
import { LIMITS } from '../limits.ts';
import { count, flag, list, nullable, optional, record, text, textUpTo } from '../shape.ts';

/** What the cluster's hosts have installed. It only chooses among the releases that the vendor has signed. */
export interface ClusterRelease {
  readonly tier: string;
  readonly release: number;
  /** The channel that the hosts follow; null if they are pinned to the release. */
  readonly channel: string | null;
  /** Null for a tier that needs none. */
  readonly license: string | null;
}

interface Peer {
  readonly id: string;
  readonly address: string;
  /** False for a founder that still waits for the others. */
  readonly isListening: boolean;
}

export interface ClusterDescription extends ClusterRelease {
  /** The members that are up, which the new host must be able to reach. */
  readonly peers: readonly Peer[];
  /** The member that the new host replaces. */
  readonly replaces?: string;
}

const isWord = (value: unknown): value is string => typeof value === 'string' && /^[a-z][a-z0-9-]{0,63}$/.test(value);

export const DESCRIPTION = record<ClusterDescription>({
  tier: isWord,
  release: count,
  channel: nullable(isWord),
  license: nullable(textUpTo(LIMITS.licenseBytes)),
  peers: list(record<Peer>({ id: text, address: text, isListening: flag })),
  replaces: optional(text),
});

/** Returns the arguments with which `hyper-install` installs this release. */
export function installerArguments({ tier, release, channel }: ClusterRelease): readonly string[] {
  return ['--tier', tier, '--release', String(release), ...(channel === null ? [] : ['--channel', channel])];
}
