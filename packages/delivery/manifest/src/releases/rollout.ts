/** @file Decides which release of a channel a host gets. It needs only signed data, so no server takes part. */
import { sha256Hex, toUtf8 } from '@hypersync/base';
import type { Channel, Rollout } from './release-index.ts';

/** The facts about a host that decide whether a rollout includes it. */
export interface RolloutHost {
  /** The customer of the host's license. A rollout includes all hosts of a customer together. */
  readonly customer: string | null;
  /** The random ID that stands for a host without a license. */
  readonly installation: string | null;
  /** The number of the installed release. */
  readonly installed: number | null;
}

/** Hashes a customer's name for a rollout, so that the signed index does not show who the customers are. */
export function customerHash(salt: string, customer: string): string {
  return digest([salt, customer]).subarray(0, 12).toString('base64url');
}

/** Returns the release that a host of a channel should run. */
export function releaseFor({ release, rollout }: Channel, host: RolloutHost): number {
  if (rollout === null) return release;
  // Only aborting a rollout takes the release away from a host that has it.
  return hasJoined(rollout, host.installed) || (!rollout.paused && includes(rollout, host)) ? rollout.release : release;
}

/** Whether a host already runs the release that is being rolled out, or an earlier release of the same rollout. */
export function hasJoined({ release, earlier }: Rollout, installed: number | null): boolean {
  return [...earlier, release].some((number) => number === installed);
}

function includes(rollout: Rollout, { customer, installation }: RolloutHost): boolean {
  if (customer !== null && rollout.customers.includes(customerHash(rollout.salt, customer))) return true;
  if (customer === null && installation === null) return false;
  // The hash uses the rollout's first release, so that a recall does not change which hosts are included.
  const first = rollout.earlier[0] ?? rollout.release;
  const hash = digest(customer === null ? [first, 'installation', installation] : [first, 'customer', customer]);
  return hash.readUInt32BE() % 100 < rollout.percent;
}

function digest(parts: readonly unknown[]): Buffer {
  return Buffer.from(sha256Hex(toUtf8(JSON.stringify(parts))), 'hex');
}
