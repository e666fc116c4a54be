/**
 * @file Decides how often a member broadcasts its status. At a fixed interval, an idle member's work would
 * grow with the size of the cluster.
 */
import type { Micros } from '@hypersync/interface';
import type { EffectsBuilder } from './effects-builder.ts';
import type { WeightTable } from './weights.ts';

/** A member with up to this many peers keeps the configured interval. */
const FEW_PEERS = 6;

/** Returns the interval at which an idle member repeats its status, at the same cost in any large cluster. */
export function idleInterval(interval: Micros, members: number): Micros {
  return Math.floor((interval * Math.max(FEW_PEERS, members - 1)) / FEW_PEERS);
}

/** The parts of a replica's state that decide when it broadcasts its status. */
interface HeartbeatState {
  readonly now: Micros;
  readonly fx: Pick<EffectsBuilder, 'isIdle'>;
  readonly setup: { readonly table: WeightTable; readonly config: { readonly heartbeatMs: number } };
  heartbeatAt: Micros;
}

/**
 * Broadcasts a replica's status if it is due. Call it in every step, after the inputs. Any work is followed by a status
 * within `heartbeatMs`, so only the repetitions of an idle replica are further apart in a large cluster.
 */
export function runHeartbeat<S extends HeartbeatState>(s: S, sendStatus: (s: S) => void): void {
  const { isIdle } = s.fx;
  const interval = s.setup.config.heartbeatMs * 1000;
  if (s.now >= s.heartbeatAt) {
    sendStatus(s);
    s.heartbeatAt = s.now + idleInterval(interval, s.setup.table.size);
  }
  if (!isIdle) s.heartbeatAt = Math.min(s.heartbeatAt, s.now + interval);
}
