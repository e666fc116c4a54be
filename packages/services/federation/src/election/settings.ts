import { randomUUID } from 'node:crypto';
import { noLog, type Log } from '../protocol/log.ts';
import type { Workload } from '../protocol/workload.ts';
import type { Role } from '../role/role.ts';
import type { ElectionOptions, Peer } from './election.ts';

/** The options that both methods share, with their defaults applied. */
export interface Settings {
  readonly role: Role;
  readonly environment: string;
  readonly self: Peer;
  /** Distinguishes this process from another process with the same node ID. */
  readonly instanceId: string;
  readonly heartbeatIntervalMs: number;
  readonly staleAfterMs: number;
  readonly electionIntervalMs: number;
  readonly workload: () => Workload;
  readonly log: Log;
}

const withoutEngine = (): Workload => ({ engine: 'off', containers: [], deploys: [] });

/** Applies the defaults, and chooses the instance ID. */
export function settingsOf(options: ElectionOptions): Settings {
  const { role, environment, address = null, priority = 0, epoch: startTime = Math.floor(Date.now() / 1000) } = options;
  const { heartbeatIntervalMs = 60_000, staleAfterMs = 300_000, electionIntervalMs = 180_000, log = noLog } = options;
  const self = {
    nodeId: role.nodeId,
    address,
    priority,
    epoch: startTime,
    preferred: options.preferredLeader === role.nodeId,
  };
  const { workload = withoutEngine } = options;
  const instanceId = randomUUID();
  return { role, environment, self, instanceId, heartbeatIntervalMs, staleAfterMs, electionIntervalMs, workload, log };
}
