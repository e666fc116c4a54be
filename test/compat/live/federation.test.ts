import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, fixedClock } from '@hypersync/base';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import * as current from '../../../packages/services/federation/src/index.ts';
import { forgeDeploymentStore } from '../../../packages/services/federation/src/protocol/forge-deployment-store.ts';
import { FORGE_SEAL } from '../content.ts';
import { releasedDeployment, type Deployment } from '../harness/deployment.ts';
import { runtimeOf } from '../harness/programs.ts';
import { RELEASES } from '../releases.ts';
import { importLibrary } from '../harness/services.ts';

type Library = typeof current;

const environment = 'production';
/** Larger than the 16 KiB that the released forge accepts. */
const WORKLOAD: current.Workload = {
  engine: 'available',
  containers: Array.from({ length: 200 }, (_, i) => ({ name: `web-${i}`, image: 'x'.repeat(100), state: 'running' })),
  deploys: [],
};

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'hypersync-compat-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

async function serve({ startForge, Seals }: Library, dataDir = temporaryDirectory()): Promise<current.Forge> {
  // The clock stands still, so that a busy machine makes no agent seem to have crashed.
  const clock = fixedClock(Date.now());
  const forge = await startForge({ host: '127.0.0.1', port: 0, dataDir, clock, seals: new Seals([FORGE_SEAL]) });
  onTestFinished(() => forge.close());
  return forge;
}

function connect({ ForgeClient, Seals }: Library, { url }: current.Forge): current.ForgeClient {
  const client = new ForgeClient({ address: url, seals: new Seals([FORGE_SEAL]), timeoutMs: 30_000 });
  onTestFinished(() => client.close());
  return client;
}

async function joinElection(library: Library, forge: current.Forge, nodeId: string) {
  const role = new library.Role({ nodeId });
  const warnings: string[] = [];
  const election = new library.HighestEpochElection({
    role,
    environment,
    epoch: 1,
    forge: connect(library, forge),
    leaderPollIntervalMs: 100,
    workload: () => WORKLOAD,
    log: (level, message) => {
      if (level === 'warn' || level === 'error') warnings.push(message);
    },
  });
  onTestFinished(() => election.stop());
  await election.start();
  return { role, election, warnings };
}

describe('federation beside version 0.2.0', () => {
  let deployment: Deployment;
  let released: Library;
  beforeAll(async () => {
    deployment = await releasedDeployment(RELEASES.find(({ version }) => version === '0.2.0')!);
    released = await importLibrary<Library>(deployment.root, 'federation');
  });

  it('a current agent leads and resigns at the released forge, and is told which features it lacks', async () => {
    const forge = await serve(released);
    const a = await joinElection(current, forge, 'a');
    const b = await joinElection(released, forge, 'b');
    expect(a.role.fencingToken()).toBe(1);
    a.role.resign();
    await expect.poll(() => [a.role.leaderId(), b.role.fencingToken()]).toEqual(['b', 2]);
    expect(a.warnings).toEqual([]);

    const client = connect(current, forge);
    const agent = { environment, nodeId: 'b' };
    const store = forgeDeploymentStore(client, agent);
    await expect(client.switchover(agent)).rejects.toMatchObject({ code: codes.switchoverRefused });
    await expect(store.list()).rejects.toMatchObject({ code: codes.routeNotFound });
    await expect(store.put('web', 'x'.repeat(250_000), 2)).rejects.toMatchObject({ code: codes.routeNotFound });
  });

  it('a released agent takes part in switchovers, the released CLI shows them, and the forge can be rolled back', async () => {
    const dataDir = temporaryDirectory();
    await (await serve(released, dataDir)).close();
    const forge = await serve(current, dataDir);
    const agents = [await joinElection(released, forge, 'a'), await joinElection(current, forge, 'b')];
    const tokens = () => agents.map(({ role }) => role.fencingToken());
    const client = connect(current, forge);
    await client.switchover({ environment, nodeId: 'b' });
    await expect.poll(tokens).toEqual([null, 2]);
    await forgeDeploymentStore(client, { environment, nodeId: 'b' }).put('web', 'record', 2);
    await client.switchover({ environment, nodeId: 'a' });
    await expect.poll(tokens).toEqual([3, null]);
    const shell = deployment.shell.with({ FORGE_DOMINION_ROOT: forge.url, BRH_ENV: environment });
    const history = [...Array<string>(4).fill('switchover'), 'election'].map((reason) => ({ reason }));
    const status: unknown = await shell.output(runtimeOf(deployment.root), 'federation', 'status');
    expect(status).toMatchObject({ environments: [{ leader: 'a', history }] });

    await forge.close();
    await Promise.all(agents.map(({ election }) => election.stop()));
    expect(await connect(released, await serve(released, dataDir)).leader()).toMatchObject({ leader: 'a', term: 3 });
  });
});
