import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fixedClock } from '@hypersync/base';
import { onTestFinished } from 'vitest';
import { startForge, type ForgeOptions } from '../../src/forge/forge.ts';
import { ForgeClient, type ForgeClientOptions } from '../../src/protocol/forge-client.ts';
import type { ConsensusReport, Heartbeat } from '../../src/protocol/messages.ts';
import { Seals } from '../../src/protocol/signing.ts';
import type { ContainerSummary, DeploySummary } from '../../src/protocol/workload.ts';

export const SEAL = 'the-seal-of-this-test';

export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'forge-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** A heartbeat with the default intervals. */
export function beat(nodeId: string, changes: Partial<Heartbeat> = {}): Heartbeat {
  return {
    environment: 'prod',
    nodeId,
    instanceId: `${nodeId}-1`,
    method: 'highest-epoch',
    epoch: 100,
    priority: 0,
    preferred: false,
    address: `http://${nodeId}.test`,
    staleAfterMs: 300_000,
    contactIntervalMs: 10_000,
    leadingTerm: null,
    ...changes,
  };
}

/** A report in which a node names itself. */
export const vote = (nodeId: string, changes: Partial<ConsensusReport> = {}): ConsensusReport => ({
  leader: nodeId,
  ...beat(nodeId, changes),
});

export const WEB: ContainerSummary = { name: 'web', image: 'example/web:1', state: 'running' };

/** A deploy in the past. One with a higher number is newer. */
export function deploySummary(number: number, changes: Partial<DeploySummary> = {}): DeploySummary {
  const at = new Date(Date.UTC(2020, 0, 1, 0, number)).toISOString();
  const { name, image } = WEB;
  return { id: `${number}`, at, node: 'a', fencingToken: 1, name, image, outcome: 'deployed', code: null, ...changes };
}

export function clientOf(options: ForgeClientOptions): ForgeClient {
  const client = new ForgeClient({ timeoutMs: 30_000, ...options });
  onTestFinished(() => client.close());
  return client;
}

/** Starts a forge on loopback, with a clock that the test moves. */
export async function testForge(options: Partial<ForgeOptions> = {}) {
  const clock = fixedClock(Date.UTC(2030, 0, 1));
  const dataDir = options.dataDir ?? temporaryDirectory();
  const seals = new Seals([SEAL]);
  const logs: string[] = [];
  const log = (level: string, message: string): void => void logs.push(`${level}: ${message}`);
  const forge = await startForge({ host: '127.0.0.1', port: 0, dataDir, seals, clock, log, ...options });
  onTestFinished(() => forge.close());
  const client = clientOf({ address: forge.url, seals: new Seals([SEAL]), clock });
  return {
    ...forge,
    clock,
    dataDir,
    seals,
    logs,
    client,
    advance: (ms: number): void => clock.set(clock.now() + ms),
    /** The status of the first environment. */
    status: async () => (await client.status()).environments[0]!,
    metrics: async (): Promise<string> => (await fetch(`${forge.url}/metrics`)).text(),
    /** The history as one line for each entry, oldest first. */
    events: async (): Promise<string[]> =>
      (await client.history()).entries.map((e) => `${e.kind} ${e.reason} ${e.leader} ${e.term}`).reverse(),
  };
}
