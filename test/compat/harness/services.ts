/** @file Runs the forge and NATS on a given data directory, and loads an installation's libraries. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePort } from '../../../packages/runtime/network/src/index.ts';
import type * as Federation from '../../../packages/services/federation/src/index.ts';
import type { StandInEngine } from '../../../packages/services/federation/test/stand-in-engine.ts';
import { BackgroundProcess } from '../../harness/process.ts';
import { ENVIRONMENT, FORGE_SEAL } from '../content.ts';
import { runtimeOf, Shell } from './programs.ts';

export function importLibrary<T>(root: string, name: string): Promise<T> {
  return import(pathToFileURL(join(root, `current/runtime/${name}.mjs`)).href) as Promise<T>;
}

/** Runs the forge of the installation at `root` while `use` runs, and kills it. */
export async function withForge<T>(
  root: string,
  directory: string,
  use: (client: Federation.ForgeClient) => Promise<T>,
): Promise<T> {
  const { ForgeClient, Seals } = await importLibrary<typeof Federation>(root, 'federation');
  const address = `127.0.0.1:${await freePort()}`;
  const client = new ForgeClient({ address: `http://${address}`, seals: new Seals([FORGE_SEAL]) });
  const flags = ['--listen', address, '--data-dir', directory];
  const shell = new Shell({ DOMINION_SEAL: FORGE_SEAL });
  const { stop } = await shell.startServer(runtimeOf(root), 'federation', 'forge', ...flags);
  try {
    return await use(client);
  } finally {
    client.close();
    await stop('SIGKILL');
  }
}

/** Returns the report of an agent that has elected itself. */
export function electionReport(nodeId: string, epoch: number): Federation.ConsensusReport {
  return {
    environment: ENVIRONMENT,
    nodeId,
    instanceId: `${nodeId}-1`,
    method: 'highest-epoch',
    epoch,
    priority: 0,
    preferred: false,
    address: null,
    staleAfterMs: 300_000,
    contactIntervalMs: 10_000,
    leadingTerm: null,
    leader: nodeId,
  };
}

/** Runs `nats-server` with JetStream while `use` runs. */
export async function withNats<T>(directory: string, use: (url: string) => Promise<T>): Promise<T> {
  const port = String(await freePort());
  // Debian installs the server in /usr/sbin.
  const env = { PATH: `${process.env['PATH']}:/usr/sbin` };
  const args = ['-js', '-sd', directory, '-a', '127.0.0.1', '-p', port];
  await using server = new BackgroundProcess('nats-server', args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  await server.until('Server is ready');
  return await use(`nats://127.0.0.1:${port}`);
}

/** Runs `use` with an agent that leads in `term` and manages the containers of an engine. It drains them at the end. */
export async function withLeader(
  { engineAddressFrom, openHandover, Role, Seals }: typeof Federation,
  { nodeId, term, engine, deployments }: LeaderOptions,
  use: (handover: Federation.Handover) => Promise<unknown>,
): Promise<void> {
  const role = new Role({ nodeId });
  const handover = await openHandover({
    environment: ENVIRONMENT,
    nodeId,
    role,
    deployments,
    seals: new Seals([FORGE_SEAL]),
    engine: engineAddressFrom({ DOCKER_HOST: engine.host }),
    log: () => {},
    onDemotion: 'drain',
    stopSeconds: 0,
    startupMs: 0,
    drainMs: 0,
  });
  try {
    role.setLeader(nodeId, { fencingToken: term });
    await use(handover);
  } finally {
    role.setLeader(null);
    await handover.close();
  }
}

interface LeaderOptions {
  readonly nodeId: string;
  readonly term: number;
  readonly engine: StandInEngine;
  readonly deployments: Federation.DeploymentStore;
}
