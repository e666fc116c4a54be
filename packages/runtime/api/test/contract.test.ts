// @module-tag slow
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { EXAMPLES } from '../src/contract/examples.ts';
import { OPERATIONS, type OperationId } from '../src/contract/operations/index.ts';
import type { Operation } from '../src/contract/operation.ts';
import { RequestValidator } from '../src/contract/request-validator.ts';
import { answered, complaints } from './contract.ts';
import { openEmbeddedSecurity, type EmbeddedSecurity } from '../../server/src/embedded/embedded-security.ts';
import { FakeUpgrades } from '../../host/test/fake-upgrades.ts';
import { FakeLicenses } from '../../host/test/license/fake-licenses.ts';
import { ask, startRunning, type Running } from './running.ts';

const operations = Object.entries(OPERATIONS) as [string, Operation][];

/** The path with the examples of its parameters in it. */
function exampleOf({ path, parameters = {} }: Operation): string {
  const query = Object.entries(parameters).filter(
    ([, parameter]) => parameter.in === 'query' && 'example' in parameter,
  );
  const filled = path.replaceAll(/\{(\w+)\}/g, (_, name: string) => String(parameters[name]!.example));
  const asked = query.map(([name, { example }]) => `${name}=${encodeURIComponent(example!)}`).join('&');
  return asked === '' ? filled : `${filled}?${asked}`;
}

describe('the contract', () => {
  let running: Running;
  let security: EmbeddedSecurity;
  beforeAll(async () => {
    running = await startRunning({ mechanisms: ['raft', 'paxos'], personalData: true });
    running.nodes[0]!.upgrades = new FakeUpgrades();
    running.nodes[0]!.licenses = new FakeLicenses();
    security = await openEmbeddedSecurity(running.nodes[0]!, undefined, null, { isApiOpen: false, tokens: () => [] });
    await running.nodes[0]!.propose({ key: 'color', value: 'red' }, { timeoutMs: 20_000 });
  });
  afterAll(async () => {
    await security.close();
    await running[Symbol.asyncDispose]();
  });

  /** Operations that change the cluster run in order. Streams have their own tests. */
  const LAST = ['selectMechanism', 'startMigration', 'changeUnattendedUpgrades', 'changeSecuritySettings'];
  const examples = operations.filter(([id]) => !['leaderz', 'watchDecisions', 'watchKeys'].includes(id));
  const ordered = examples.toSorted(([a], [b]) => LAST.indexOf(a) - LAST.indexOf(b));

  it.each(ordered)('%s handles its example request as documented', async (_id, operation) => {
    const { method, body } = operation;
    const request = { method, ...(body === undefined ? {} : { body: body.example }) };
    expect((await ask(running.apis[0]!, exampleOf(operation), request)).status).toBeLessThan(500);
  });

  it('holds for the leader probe and for selecting the running mechanism', async () => {
    const [node] = running.nodes;
    const agreed = (): boolean => running.nodes.every(({ leader }) => leader !== null && leader === node!.leader);
    await node!.until(agreed, 20_000);
    const leading = await Promise.all(running.apis.map((api) => ask(api, '/leaderz')));
    expect(leading.filter(({ status }) => status === 200)).toHaveLength(1);
    const selection = { method: 'PUT', body: { mechanism: 'paxos' } };
    const { body } = await ask(running.apis[0]!, '/v1/cluster/mechanism', selection);
    expect(body).toMatchObject({ mechanism: 'paxos', effect: 'unchanged' });
  });

  it('holds for disabling governance that is off', async () => {
    const request = { method: 'POST', body: { fromEpoch: 1, enabled: false } };
    expect((await ask(running.apis[0]!, '/v1/cluster/governance', request)).body).toMatchObject({
      effect: 'unchanged',
    });
  });

  it('holds for the proof behind a conviction', async () => {
    const proof = { mechanism: 'pbft', config: {}, members: [{ id: 'n2', weight: 1 }], evidence: Uint8Array.of(1) };
    const conviction = { member: 'n2', offence: 'double-commit', epoch: 1, index: 7, publicKey: '', proof };
    using _convictions = vi.spyOn(running.nodes[0]!, 'convictions', 'get').mockReturnValue([conviction]);
    const path = '/v1/cluster/governance/proofs/n2';
    expect((await ask(running.apis[0]!, path)).body).toMatchObject({ evidence: 'AQ==' });
    expect((await ask(running.apis[0]!, `${path}?epoch=2`)).body).toMatchObject({ code: 'HS-2604' });
  });

  it('holds for the requests that only a mechanism without total order takes', async () => {
    await using causal = await startRunning({ mechanisms: ['vector-clock'], nodes: 1 });
    const api = causal.apis[0]!;
    expect((await ask(api, '/v1/operations/siblings.put', { body: { key: 'k', value: 'v' } })).status).toBe(200);
    const { text: data } = await ask(api, '/v1/snapshot');
    expect((await ask(api, '/v1/snapshot/restore', { body: { data } })).body).toMatchObject({
      summary: { restored: 1 },
    });
  });

  it('was checked for every operation', () => {
    expect(examples.map(([id]) => id).filter((id) => !answered.has(id))).toEqual([]);
  });

  it('has valid examples', async () => {
    const checks = new RequestValidator();
    for (const [id, operation] of operations) {
      const { body, parameters = {} } = operation;
      const given = Object.entries(parameters).filter(([, parameter]) => 'example' in parameter);
      const examples = given.map(([name, { example }]) => [name, String(example)]);
      await checks.parameters(id, operation, Object.fromEntries(examples) as Record<string, unknown>);
      if (body !== undefined) await checks.body(operation, body.example);
    }
    for (const [id, example] of Object.entries(EXAMPLES)) {
      const { method, path } = OPERATIONS[id as OperationId];
      const answer = { status: 200, type: 'application/json', body: example };
      expect(complaints({ method, path: path.replaceAll(/[{}]/g, '') }, answer)).toEqual([]);
    }
  });
});
