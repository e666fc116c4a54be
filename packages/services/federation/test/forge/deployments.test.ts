import { codes, LIMITS } from '@hypersync/base';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Database } from '../../src/forge/database.ts';
import { DEPLOYMENT_SCHEMA, DeploymentTables } from '../../src/forge/deployment-tables.ts';
import { forgeDeploymentStore } from '../../src/protocol/forge-deployment-store.ts';
import { ROUTES } from '../../src/protocol/messages.ts';
import { beat, deploySummary, temporaryDirectory, testForge, vote, WEB } from './fixture.ts';

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

describe('deployment records', () => {
  it('survive a restart unchanged, up to the size limit and apart from other environments', async () => {
    const first = await testForge();
    await first.client.report(vote('a'));
    const store = forgeDeploymentStore(first.client, beat('a'));
    const records = new Map(range(20).map((i) => [`web-${i}`, `é ${i}`]));
    const largest = '\0'.repeat(LIMITS.deploymentRecordBytes);
    records.set('largest', largest);
    await Promise.all([...records].map(([name, record]) => store.put(name, record, 1)));
    await expect(store.put('web-1', `${largest}x`, 1)).rejects.toMatchObject({ code: codes.messageTooLarge });
    await store.delete('web-0', 1);
    records.delete('web-0');
    await first.close();
    const { client } = await testForge({ dataDir: first.dataDir });
    expect(await forgeDeploymentStore(client, beat('b')).list()).toEqual(records);
    expect(await forgeDeploymentStore(client, { environment: 'dev', nodeId: 'a' }).list()).toEqual(new Map());
  });

  it('are written only by the holder of the current term', async () => {
    const { client } = await testForge();
    const a = forgeDeploymentStore(client, beat('a'));
    const b = forgeDeploymentStore(client, beat('b'));
    const stale = { code: codes.staleFencingToken };
    await client.report(vote('a'));
    await client.report(vote('b'));
    await expect(b.put('web', 'from a witness', 1)).rejects.toMatchObject(stale);
    await expect(a.put('web', 'from another term', 2)).rejects.toMatchObject(stale);
    await client.switchover(beat('b'));
    await a.put('web', 'while stopping', 1);
    await client.heartbeat(beat('a'));
    await expect(a.delete('web', 1)).rejects.toMatchObject(stale);
    expect([...(await b.list())]).toEqual([['web', 'while stopping']]);
  });

  it('are limited in number for each environment, and in size for the forge', () => {
    const database = new Database(temporaryDirectory(), DEPLOYMENT_SCHEMA, () => {});
    onTestFinished(() => database.close());
    const tables = new DeploymentTables(database, 2000);
    for (const i of range(LIMITS.federationContainers)) tables.put('prod', `web-${i}`, 'x');
    expect(() => tables.put('prod', 'more', 'x')).toThrow('already records 256 containers');
    tables.put('prod', 'web-0', 'replaced');
    tables.put('dev', 'web', 'x'.repeat(1000));
    expect(() => tables.put('dev', 'more', 'x'.repeat(1000))).toThrow('limit of 2000 bytes');
  });
});

it('requires a signature for switchovers, workloads and deployment records', async () => {
  const { url } = await testForge();
  for (const path of [ROUTES.switchover, ROUTES.workload, ROUTES.listDeployments, ROUTES.writeDeployment]) {
    const answer = await fetch(url + path, { method: 'POST', body: JSON.stringify(beat('a')) });
    expect(await answer.json()).toMatchObject({ code: codes.signatureRejected });
  }
});

describe('workloads', () => {
  it('give the latest deploys once each, also after a restart, and none in the future', async () => {
    const { client, close, dataDir } = await testForge();
    await client.report(vote('a'));
    const report = { ...beat('a'), containers: [], deploys: range(20).map((i) => deploySummary(i)) };
    await client.reportWorkload(report);
    await client.reportWorkload({ ...report, deploys: [deploySummary(20, { at: '2099-01-01T00:00:00Z' })] });
    await client.reportWorkload(report);
    await close();
    const { deploys = [] } = await (await testForge({ dataDir })).status();
    expect(deploys.map(({ id }) => Number(id))).toEqual(range(20).map((i) => 20 - i));
    expect(deploys[0]?.at).toBe('2030-01-01T00:00:00.000Z');
  });

  it('are refused from an unknown process, or if they are malformed', async () => {
    const { client, status } = await testForge();
    await client.report(vote('a'));
    const report = { ...beat('a'), containers: [WEB], deploys: [] };
    expect(await client.reportWorkload({ ...report, instanceId: 'other' })).toEqual({ accepted: false });
    const faults = [
      { containers: [{ ...WEB, image: '\u001B[2J' }] },
      { containers: range(LIMITS.federationContainers + 1).map(() => WEB) },
      { deploys: [deploySummary(1, { at: '2030-13-01T00:00:00Z' })] },
    ];
    for (const fault of faults) {
      await expect(client.reportWorkload({ ...report, ...fault })).rejects.toMatchObject({
        code: codes.invalidRequest,
      });
    }
    expect((await status()).nodes[0]).not.toHaveProperty('containers');
  });

  it("take bounded room in the status, in which the leader's come first", async () => {
    const { client, status } = await testForge();
    const containers = range(200).map(() => ({ ...WEB, image: 'x'.repeat(500) }));
    await client.report(vote('z'));
    const heartbeats = [...range(24).map((i) => beat(`n${i}`)), beat('z')];
    await Promise.all(heartbeats.map((heartbeat) => client.heartbeat(heartbeat)));
    await Promise.all(heartbeats.map((identity) => client.reportWorkload({ ...identity, containers, deploys: [] })));
    const { nodes } = await status();
    expect(JSON.stringify(nodes).length).toBeLessThan(1.1 * LIMITS.forgeStatusListBytes);
    expect(nodes.slice(-2)).toMatchObject([{ omittedContainers: 200 }, { role: 'leader', omittedContainers: 80 }]);
  });
});
