// @module-tag slow
import type { Json, MechanismPlugin, Outcome, StateRequest } from '@hypersync/interface';
import { Cluster, type ClusterOptions } from '@hypersync/testkit/log-cluster';
import { describe, expect, it } from 'vitest';
import geometric from '../../packages/mechanisms/geometric-consensus/src/index.ts';
import barycenter from '../../packages/mechanisms/riemannian-barycenter/src/index.ts';

type G = 'approximate';

const IDS = ['a', 'b', 'c', 'd'];
const SETTLE = 1_200_000;
const SECOND = 1_000_000;

class Sensors extends Cluster<G> {
  constructor(plugin: MechanismPlugin<G>, options: ClusterOptions) {
    super(plugin, IDS, options);
  }

  ask(id: string, request: StateRequest): Outcome<G> | undefined {
    const ticket = this.request(id, request);
    this.run(SETTLE);
    return this.outcome(id, ticket);
  }

  submit(id: string, value: readonly number[], more: { ttlSeconds?: number } = {}): Outcome<G> | undefined {
    return this.ask(id, { type: 'call', name: 'reading.submit', input: { value, ...more } });
  }

  result(id: string): Readonly<Record<string, Json>> {
    const outcome = this.ask(id, { type: 'call', name: 'result.get', input: {} });
    if (outcome?.kind !== 'result' || outcome.result.type !== 'call') throw new Error(JSON.stringify(outcome));
    return outcome.result.output;
  }

  restart(): void {
    for (const id of IDS) this.crash(id);
    for (const id of IDS) this.start(id);
    this.run(SETTLE);
  }
}

function importOf(text: string, key = 'value'): StateRequest {
  return { type: 'import', entries: [{ key, values: [{ value: new TextEncoder().encode(text) }] }] };
}

describe.each([
  ['geometric-consensus', geometric, {}],
  ['riemannian-barycenter', barycenter, { manifold: 'euclidean', ballRadius: 500 }],
])('%s', (_, plugin, config) => {
  function agreedOn(point: readonly number[]): Sensors {
    const cluster = new Sensors(plugin, { config });
    for (const id of ['a', 'b', 'c']) cluster.submit(id, point);
    return cluster;
  }

  it.each([1, 4])('decides only with n - f proposals, at feature version %d', (featureVersion) => {
    const cluster = new Sensors(plugin, { config, featureVersion });
    const counts = ['a', 'b', 'c'].map((id) => {
      cluster.propose(id, { kind: 'input', value: [100, 200] });
      cluster.run(SETTLE);
      return IDS.flatMap((member) => cluster.site(member).decisions).length;
    });
    expect(counts).toEqual([0, 0, 4]);
  });

  it('names the missing members and then the contributors, also after restarts', () => {
    const cluster = new Sensors(plugin, { config });
    for (const value of [1, 100]) for (const id of ['a', 'b']) cluster.submit(id, [value, 200]);
    cluster.restart();
    expect(cluster.result('d')).toMatchObject({ status: 'waiting', value: null, missing: ['c', 'd'], required: 3 });
    cluster.submit('c', [100, 200]);
    cluster.restart();
    const agreed = { status: 'agreed', value: [100, 200], contributors: ['a', 'b', 'c'], missing: ['d'] };
    for (const id of IDS) expect(cluster.result(id)).toMatchObject(agreed);
    cluster.submit('d', [100, 200]);
    expect(cluster.result('a')).toMatchObject({ contributors: IDS, missing: [] });
  });

  it('recovers the contributors of a decision whose output was not yet durable', () => {
    const cluster = agreedOn([1, 2]);
    for (const key of ['output', 'last', 'contributors']) cluster.site('d').disk.delete(key);
    cluster.restart();
    expect(cluster.result('d')).toMatchObject({ value: [1, 2], contributors: ['a', 'b', 'c'] });
  });

  it('acknowledges a reading only once it is durable', () => {
    const cluster = new Sensors(plugin, { config });
    cluster.site('a').slowDisk = true;
    expect(cluster.submit('a', [1, 2])).toBeUndefined();
    cluster.sync('a');
    expect([...cluster.site('a').outcomes.values()]).toMatchObject([{ result: { output: { member: 'a' } } }]);
  });

  it('adopts a restore from more than f members, until the next agreement', () => {
    const cluster = agreedOn([1, 2]);
    cluster.ask('a', importOf('[7, 8]'));
    expect(IDS.map((id) => cluster.result(id)['status'])).toEqual(['restored', 'agreed', 'agreed', 'agreed']);
    cluster.ask('b', importOf('[7, 8]'));
    cluster.restart();
    expect(cluster.result('d')).toMatchObject({ status: 'restored', value: [7, 8] });
    cluster.submit('a', [1, 2]);
    expect(cluster.result('d')).toMatchObject({ status: 'agreed', value: [1, 2] });
  });

  it("marks one peer's restore as unconfirmed, and keeps it out of plain reads", () => {
    const cluster = new Sensors(plugin, { config });
    cluster.ask('a', importOf('[7, 8]'));
    expect(cluster.result('b')).toMatchObject({ status: 'unconfirmed', value: [7, 8] });
    expect(cluster.outcome('b', cluster.read('b', '', 'eventual'))).toMatchObject({ values: [] });
  });

  it("prefers its own result to the previous epoch's", () => {
    const cluster = agreedOn([1, 2]);
    cluster.step('a', [{ t: 'request', ticket: 99, request: importOf('[7, 8]'), session: 0, sequence: 0 }]);
    expect(cluster.result('a')).toMatchObject({ value: [1, 2] });
  });

  describe('expiry', () => {
    const NO_RESULT = { status: 'waiting', value: null, contributors: [] };
    const withTtl = (readingTtlSeconds: number) =>
      new Sensors(plugin, { config: { ...config, readingTtlSeconds }, clockError: 1000 });

    it.each([false, true])('drops the reading of a dead sensor from the result; node down: %s', (isDown) => {
      const cluster = withTtl(600);
      cluster.submit('d', [100, 100], { ttlSeconds: 10 });
      for (const id of ['a', 'b', 'c']) cluster.submit(id, [1, 2]);
      expect(cluster.result('a')['contributors']).toContain('d');
      if (isDown) cluster.crash('d');
      cluster.run(10 * SECOND);
      const { round, ...result } = cluster.result('a');
      expect(result).toMatchObject({ status: 'agreed', value: [1, 2], contributors: ['a', 'b', 'c'], missing: ['d'] });
      expect(cluster.result('a')['round']).toBe(round);
    });

    it('leaves no result without enough live readings, until a sensor returns', () => {
      const cluster = withTtl(15);
      for (const id of ['c', 'a', 'b']) cluster.submit(id, [1, 2]);
      cluster.run(8 * SECOND);
      for (const id of ['a', 'b']) cluster.submit(id, [3, 4], { ttlSeconds: 600 });
      cluster.run(5 * SECOND);
      for (const id of IDS) expect(cluster.result(id)).toMatchObject({ ...NO_RESULT, missing: ['c', 'd'] });
      expect(cluster.outcome('a', cluster.read('a', '', 'eventual'))).toMatchObject({ values: [] });
      cluster.submit('c', [3, 4]);
      expect(cluster.result('d')).toMatchObject({ status: 'agreed', value: [3, 4] });
    });

    it('delivers nothing from an agreement that has waited until its other readings expired', () => {
      const cluster = withTtl(10);
      for (const id of ['a', 'b']) cluster.submit(id, [100, 100]);
      cluster.run(10 * SECOND);
      const ticket = cluster.propose('c', { kind: 'input', value: [1, 2] });
      cluster.run(SETTLE);
      expect(cluster.result('d')).toMatchObject(NO_RESULT);
      expect([cluster.outcome('c', ticket), IDS.flatMap((id) => cluster.site(id).decisions)]).toEqual([undefined, []]);
      for (const id of ['a', 'b']) cluster.submit(id, [1, 2]);
      expect(cluster.outcome('c', ticket)).toMatchObject({ kind: 'committed' });
      expect(cluster.result('d')).toMatchObject({ status: 'agreed', value: [1, 2] });
    });

    it('takes an hour by default, and counts the time for which the members were down', () => {
      const cluster = agreedOn([1, 2]);
      const results = [3500, 100].map((seconds) => {
        for (const id of IDS) cluster.crash(id);
        cluster.run(seconds * SECOND);
        for (const id of ['a', 'b', 'd']) cluster.start(id);
        return cluster.result('d');
      });
      expect(results).toMatchObject([{ status: 'agreed' }, { ...NO_RESULT, missing: IDS }]);
    });

    it('ends a reading whose age is unknown, because the clock went back during a restart', () => {
      const cluster = agreedOn([1, 2]);
      cluster.run(10 * SECOND);
      cluster.submit('a', [1, 2]);
      cluster.now = 0;
      cluster.restart();
      expect(cluster.result('a')).toMatchObject({ ...NO_RESULT, missing: IDS });
    });

    it('ends a restored result too, which a restart does not renew', () => {
      const cluster = withTtl(10);
      for (const id of ['a', 'b']) cluster.ask(id, importOf('[7, 8]'));
      expect(cluster.result('d')).toMatchObject({ status: 'restored' });
      cluster.run(10 * SECOND);
      cluster.restart();
      cluster.step('a', [{ t: 'request', ticket: 9999, request: importOf('[7, 8]'), session: 0, sequence: 0 }]);
      for (const id of IDS) expect(cluster.result(id)).toMatchObject(NO_RESULT);
    });

    it('is refused while released members may take part', () => {
      const cluster = new Sensors(plugin, { config, featureVersion: 5 });
      expect(cluster.submit('a', [1, 2], { ttlSeconds: 5 })).toMatchObject({
        detail: expect.stringContaining('feature-version raise') as string,
      });
    });
  });

  it('says why a reading or an import is invalid', () => {
    const cluster = new Sensors(plugin, { config });
    const imports = [importOf('[1'), importOf('[1]'), importOf('[1e999, 0]'), importOf('[1, 2]', 'other')];
    for (const outcome of [cluster.submit('a', [1e9, 0]), ...imports.map((request) => cluster.ask('a', request))])
      expect(outcome).toMatchObject({ reason: 'invalid', detail: expect.stringContaining('2 coordinates') as string });
  });
});

describe('rotations', () => {
  const about = (degrees: number, sign = 1): number[] => {
    const half = (degrees * Math.PI) / 360;
    return [Math.cos(half), 0.6 * Math.sin(half), 0, 0.8 * Math.sin(half)].map((value) => sign * value);
  };

  function degreesFrom(angle: number, config: object, readings: readonly number[][]): number {
    const cluster = new Sensors(barycenter, { config: { manifold: 'rotations', ...config } });
    for (const [i, id] of IDS.entries()) expect(cluster.submit(id, readings[i]!)?.kind).toBe('result');
    const { quaternion, contributors } = cluster.result('a');
    expect(contributors).toEqual(IDS);
    const cosine = about(angle).reduce((sum, value, i) => sum + value * (quaternion as number[])[i]!, 0);
    return (360 * Math.acos(Math.min(1, Math.abs(cosine)))) / Math.PI;
  }

  it.each([{}, { centre: 'mean' }, { centre: 'huber' }, { mode: 'iterate' }])('agree near any angle: %j', (config) => {
    for (const angle of [0, 100, 180]) {
      const vector = [0.6, 0, 0.8].map((axis) => (axis * (angle + 2 - 360) * Math.PI) / 180);
      const readings = [about(angle - 1), about(angle + 1, -1), about(angle - 2, -1), vector];
      expect(degreesFrom(angle, config, readings)).toBeLessThan(1.01);
    }
  });

  it.each(['median', 'huber'])('keep the %s near the majority when one reading is opposite', (centre) => {
    expect(degreesFrom(180, { centre }, [about(0), about(179), about(180), about(181)])).toBeLessThan(3);
  });

  it('finish iterating when the readings are spread around a circle', () => {
    const readings = [0, 90, 180, 270].map((angle) => about(angle));
    expect(degreesFrom(0, { mode: 'iterate', topology: 'ring' }, readings)).not.toBeNaN();
  });

  it('stay within the ball while released members may take part', () => {
    const cluster = new Sensors(barycenter, { config: { manifold: 'rotations' }, featureVersion: 3 });
    const outcome = cluster.outcome('a', cluster.propose('a', { kind: 'input', value: about(180) }));
    expect(outcome).toMatchObject({ detail: expect.stringContaining('feature-version raise') as string });
  });
});
