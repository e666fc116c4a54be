// @module-tag slow
/** @file The records of what an environment should run, when the store fails or its content cannot be trusted. */
import { LIMITS } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import type { DeployPatch } from '../../src/containers/deploy-request.ts';
import { decodeRecord, encodeRecord, type DeploymentRecord } from '../../src/containers/records/record.ts';
import { Seals } from '../../src/protocol/signing.ts';
import { failure, IMAGE, SEALS, standInRig } from './handover-rig.ts';
import { MemoryStore } from './memory-store.ts';
import { leave } from './two-host-cases.ts';

/** Deploys on one host, and returns its agent, the record and another host. */
async function afterDeploy(fields: Partial<DeployPatch> = {}, seals: Seals = SEALS) {
  const { rig: one } = await standInRig();
  const { rig: two, standIn } = await standInRig(one.environment);
  const deployments = new MemoryStore();
  const a = await one.leader('a', 1, { deployments, seals });
  await a.handover.deploy({ image: IMAGE, ...fields });
  const context = { environment: one.environment, name: one.appName, seals };
  const stored = (): string => deployments.records.get(one.appName) ?? '';
  const inClear = (): string =>
    encodeRecord(decodeRecord(stored(), context) as DeploymentRecord, { ...context, seals: undefined });
  return { one, two, standIn, deployments, a, text: stored(), inClear };
}

describe('a record', () => {
  it('never holds pull credentials', async () => {
    const text = (await afterDeploy({ pull: 'always', auth: { username: 'ci', password: 'hunter2' } })).inClear();
    expect(text).toContain(IMAGE);
    expect(text).not.toContain('hunter2');
  });

  it('is never written in clear, and one that was is encrypted by the host that has its container', async () => {
    const { one, two, deployments, inClear } = await afterDeploy({ env: { KEY: 'hunter2' } });
    const clear = inClear();
    deployments.records.set(one.appName, clear);
    const b = await two.leader('b', 2, { deployments, seals: undefined });
    await expect(b.handover.deploy({ image: IMAGE, name: 'other' })).rejects.toMatchObject(failure('HS-2500'));
    expect([...deployments.records.values()]).toEqual([clear]);
    expect(Object.keys(await two.states())).toEqual(['app']);
    await one.leader('a', 3, { deployments });
    expect(deployments.records.get(one.appName)).toContain('"sealed"');
  });

  it('is encrypted with the seal, and again after a rotation', async () => {
    const seals = new Seals(['old']);
    const { two, deployments, a, text } = await afterDeploy({ env: { KEY: 'hunter2' } }, seals);
    expect(Object.keys(JSON.parse(text) as object)).toEqual(['format', 'version', 'sealed']);
    const b = await two.leader('b', 2, { deployments, seals: new Seals(['new']) });
    await expect(b.handover.deploy({ image: IMAGE })).rejects.toMatchObject(failure('HS-2553', /No seal/));
    expect(deployments.records.get(two.appName)).toBe(text);
    seals.replace(['new', 'old']);
    await a.lead(3);
    await b.lead(4);
    expect((await two.app()).config.Env).toEqual(['KEY=hunter2']);
  });

  it('is accepted under a seal only for its own name, environment and version', async () => {
    const seals = new Seals(['seal']);
    const { one, text } = await afterDeploy({}, seals);
    const context = { environment: one.environment, name: one.appName, seals };
    expect(decodeRecord(text, context).isUsable).toBe(true);
    const forgeries = [
      decodeRecord(text, { ...context, name: 'other' }),
      decodeRecord(text, { ...context, environment: 'other' }),
      decodeRecord(text.replace('"version":', '"version":1'), context),
      decodeRecord((await afterDeploy()).inClear(), context),
    ];
    expect(forgeries.filter(({ isUsable }) => isUsable)).toEqual([]);
  });

  it.for([
    ['{', '['],
    ['"format":1', '"format":2'],
    ['"host":{', '"host":{"Privileged":true,'],
    ['"host":{', '"host":{"binds":["/srv:/srv"],'],
    ['"host":{', '"host":{"SecurityOpt":["seccomp=unconfined"],'],
    ['"host":{', '"host":{"PidsLimit":11,'],
    ['"none"', '"container:other"'],
    ['"Labels":{', '"Labels":{"hypersync.federation.copy-of":"x"'],
    ['"mounts":[', '"mounts":[{"Type":"bind","Source":"/srv","Target":"/srv"}'],
    ['"mounts":[', '"mounts":[{"Type":"volume","Target":"/srv","VolumeOptions":{}}'],
    ['"mounts":[', '"mounts":[{"Type":"volume","Target":"/srv","bind":"/srv:/srv"}'],
    ['"image":"', '"image":"../'],
  ] as const)('starts nothing if %s is changed to %s', async ([from, to]) => {
    const { two, deployments, inClear } = await afterDeploy();
    deployments.records.set(two.appName, inClear().replace(from, to));
    const { messages } = await two.leader('b', 2, { deployments, seals: undefined, bounds: { maxPids: 10 } });
    expect(await two.states()).toEqual({});
    expect(messages.join()).toMatch(/Cannot start|handover failed/);
  });

  it('from a host whose clock is ahead is still superseded by the next deploy', async () => {
    const { two, deployments, text } = await afterDeploy();
    const context = { environment: two.environment, name: two.appName, seals: SEALS };
    const record = decodeRecord(text, context) as DeploymentRecord;
    const ahead = encodeRecord({ ...record, version: 10 * record.version }, context);
    deployments.records.set(two.appName, ahead);
    const b = await two.leader('b', 2, { deployments });
    await b.handover.deploy({ image: IMAGE, env: { RELEASE: '2' } });
    deployments.records.set(two.appName, ahead);
    await two.leader('c', 3, { deployments });
    expect((await two.app()).config.Env).toEqual(['RELEASE=2']);
  });
});

describe('a leader', () => {
  it('stops its containers by default before it makes way for a successor', async () => {
    const { rig } = await standInRig();
    const { handover, role } = await rig.leader('a', 1, { onDemotion: undefined, drainMs: undefined });
    await handover.deploy({ image: IMAGE });
    role.resign();
    await role.settled();
    expect((await rig.app()).state).toBe('exited');
  });

  it('runs its drained container while it lacks the newer image, and retries', async () => {
    const { two, standIn, deployments, a } = await afterDeploy();
    await leave(await two.leader('b', 2, { deployments, onDemotion: 'drain' }));
    await a.handover.deploy({ image: 'local/app:2' });
    standIn.intercept = (request) => (request === 'POST /images/create' ? [500] : undefined);
    const b = await two.leader('b', 4, { deployments, checkMs: 50 });
    await b.logged('Cannot start a container that the environment should run.');
    await expect.poll(() => two.app()).toMatchObject({ image: IMAGE, state: 'running' });
    const missing = () => b.handover.workload().containers.filter(({ state }) => state === 'missing');
    expect(missing()).toMatchObject([{ name: two.appName, image: 'local/app:2' }]);
    standIn.intercept = () => {};
    await expect.poll(() => two.app()).toMatchObject({ image: 'local/app:2', state: 'running' });
    await expect.poll(missing).toEqual([]);
  });

  it('applies a request to the recorded settings if it could not start the record', async () => {
    const { two, standIn, deployments } = await afterDeploy({ pull: 'never', env: { A: '1' } });
    standIn.images.clear();
    const b = await two.leader('b', 2, { deployments });
    expect(await b.handover.deploy({ image: IMAGE })).toMatchObject({ replaced: null, pulled: true });
    expect((await two.app()).config.Env).toEqual(['A=1']);
  });

  it('does not start another image of the same name in place of the recorded digest', async () => {
    const { two, standIn, deployments, text } = await afterDeploy();
    const context = { environment: two.environment, name: two.appName, seals: SEALS };
    const { version, container } = decodeRecord(text, context) as DeploymentRecord;
    const newer = { ...container!, imageId: 'sha256:newer', pinnedImage: `local/app@sha256:${'a'.repeat(64)}` };
    deployments.records.set(two.appName, encodeRecord({ version, container: newer }, context));
    standIn.intercept = (request) => (request === 'POST /images/create' ? [500] : undefined);
    const b = await two.leader('b', 2, { deployments });
    await b.logged('Cannot start a container that the environment should run.');
    expect(await two.states()).toEqual({});
  });

  it('does not bring back a container that an operator removes', async () => {
    const { two, standIn, deployments } = await afterDeploy();
    const b = await two.leader('b', 2, { deployments, checkMs: 20 });
    await b.logged('Started a container that the environment should run.');
    await b.handover.deploy({ image: IMAGE, name: 'other' });
    standIn.containers.clear();
    deployments.reads = 0;
    await expect.poll(() => deployments.reads).toBeGreaterThan(5);
    expect(await two.states()).toEqual({});
  });

  it('deploys while the store is down, and records the deploy later', async () => {
    const { deployments, a, inClear } = await afterDeploy();
    deployments.failure = new Error('The forge is down.');
    expect(await a.handover.deploy({ image: 'local/app:2' })).toMatchObject({ recorded: false });
    await expect(a.handover.remove('app')).rejects.toMatchObject(failure('HS-2555'));
    deployments.failure = null;
    await a.lead(2);
    expect(inClear()).toContain('local/app:2');
  });

  it('records a removal again after a restore', async () => {
    const { one, deployments, a, text, inClear } = await afterDeploy();
    await a.handover.remove('app');
    deployments.records.set(one.appName, text);
    await a.lead(2);
    expect(await one.states()).toEqual({});
    expect(inClear()).toContain('"container":null');
  });

  it('makes room in a full store by forgetting the oldest removal', async () => {
    const { one, deployments, a } = await afterDeploy();
    for (let version = 1; version < LIMITS.federationContainers; version++) {
      const context = { environment: one.environment, name: `${one.environment}-${version}`, seals: SEALS };
      deployments.records.set(context.name, encodeRecord({ version, container: null }, context));
    }
    await a.handover.deploy({ image: IMAGE, name: 'new' });
    expect(deployments.records.size).toBe(LIMITS.federationContainers);
    expect(deployments.records.has(`${one.environment}-1`)).toBe(false);
  });
});
