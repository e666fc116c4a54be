/** @file Decides which release of a channel a host gets. It needs only signed data, so no server takes part. */
import { sha256Hex, toUtf8 } from '@hypersync/base';
import type { Channel, Rollout } from './release-index.ts';

/** What determines a host's place in a rollout. */
export interface RolloutHost {
  /** The customer of the host's license. All hosts of one customer have the same place. */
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

/** Whether a release is the one that is being rolled out, or one that it has replaced. */
export function hasJoined({ release, earlier }: Rollout, installed: number | null): boolean {
  return [...earlier, release].some((number) => number === installed);
}

function includes(rollout: Rollout, { customer, installation }: RolloutHost): boolean {
  if (customer !== null && rollout.customers.includes(customerHash(rollout.salt, customer))) return true;
  if (customer === null && installation === null) return false;
  // The first release decides, so that a recall does not change who is included.
  const first = rollout.earlier[0] ?? rollout.release;
  const place = digest(customer === null ? [first, 'installation', installation] : [first, 'customer', customer]);
  return place.readUInt32BE() % 100 < rollout.percent;
}

function digest(parts: readonly unknown[]): Buffer {
  return Buffer.from(sha256Hex(toUtf8(JSON.stringify(parts))), 'hex');
}
