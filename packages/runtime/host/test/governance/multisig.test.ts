import { generateKeyPairSync } from 'node:crypto';
import { codes } from '@hypersync/base';
import type { ThreatLevel } from '@hypersync/governance';
import { describe, expect, it } from 'vitest';
import { multiSignatureDriver } from '../../src/driver/multi-signatures.ts';
import { digestOf, managerFor, verifyCertificate, type Certified } from '../../src/multisig/certificate.ts';
import { Collector } from '../../src/multisig/collector.ts';
import { Signatures } from '../../src/telemetry/signatures.ts';

const IDS = 'abcdefg'.split('');
const drivers = new Map(IDS.map((id) => [id, multiSignatureDriver(generateKeyPairSync('ml-dsa-87').privateKey)]));
const keys = new Map([...drivers].map(([id, { publicKey }]) => [id, publicKey]));
const statement = { type: 'checkpoint', epoch: 2, index: 9, head: 'ab'.repeat(32) } as const;

/** A collection in which only the members in `up` answer. A member in `forging` signs with the key of "a". */
function collection(up: string, threatLevel: ThreatLevel = 'normal', { ids = IDS, forging = '', heavy = '' } = {}) {
  const members = ids.map((id) => ({ id, weight: id === heavy ? 100 : 1 }));
  const certified: Certified = { statement, threatLevel, members };
  const message = managerFor(members, keys).bytesToSign(digestOf(certified));
  const world = { up, now: 0, stats: new Signatures() };
  const collector = new Collector(certified, keys, {
    ask: async (id) =>
      world.up.includes(id) ? drivers.get(forging.includes(id) ? 'a' : id)!.sign(message) : Promise.reject(new Error()),
    stats: world.stats,
    now: () => world.now,
  });
  const attempt = () => collector.request().then(() => collector.finish());
  return { world, collector, attempt };
}

describe('collecting signatures', () => {
  it.each([
    ['normal', 'abcd', 'e', 'normal'],
    ['elevated', 'abcde', 'f', 'high'],
    ['high', 'abcde', 'f', 'high'],
  ] as const)(
    'at the level %s, the signers %s are not enough until %s joins them',
    async (level, early, late, confidence) => {
      const { world, attempt } = collection(early, level);
      expect(await attempt()).toBeNull();
      world.up += late;
      const issued = await attempt();
      expect(await verifyCertificate(issued!.certificate, keys)).toEqual({ signers: world.up.split(''), confidence });
      expect([world.stats.good, world.stats.certificates]).toEqual([world.up.length, 1]);
    },
  );

  it('falls back to two thirds after two seconds, and records both levels', async () => {
    const { world, attempt } = collection('abcde', 'high');
    expect(await attempt()).toBeNull();
    world.now = 1999;
    expect(await attempt()).toBeNull();
    world.now = 2000;
    expect(await attempt()).toMatchObject({ confidence: 'normal', certificate: { threatLevel: 'high' } });
  });

  it('does not count an invalid signature', async () => {
    const { world, collector, attempt } = collection('abcde', 'normal', { forging: 'e' });
    expect([await attempt(), collector.rejected, world.stats.bad]).toEqual([null, ['e'], 1]);
  });

  it('needs two thirds of both the members and the weight', async () => {
    expect(await collection('a', 'normal', { heavy: 'a' }).attempt()).toBeNull();
    expect(await collection('bcdefg', 'normal', { heavy: 'a' }).attempt()).toBeNull();
  });
});

describe('verifying a certificate', async () => {
  const { certificate } = (await collection('abcde').attempt())!;
  const damaged = Buffer.from(certificate.aggregate, 'base64');
  damaged[damaged.length - 100]! ^= 1;

  it.each([
    [{ statement: { ...statement, index: 10 } }, /another statement/],
    [{ threatLevel: 'high' as const }, /another statement/],
    [{ members: IDS.map((id) => ({ id, weight: id === 'a' ? 2 : 1 })) }, /other members, weights or keys/],
    [{ members: [...certificate.members, { id: 'x', weight: 1 }] }, /"x", which is not in the members file/],
    [{ members: [...certificate.members, { id: 'a', weight: 1 }] }, /twice/],
    [{ aggregate: damaged.toString('base64') }, /signature of node "e" does not verify/],
    [{ aggregate: 'AAAA' }, /malformed/],
  ])('refuses a changed certificate %#', async (change, reason) => {
    await expect(verifyCertificate({ ...certificate, ...change }, keys)).rejects.toMatchObject({
      code: codes.invalidMultiSignature,
      message: expect.stringMatching(reason),
    });
  });

  it('refuses a minority that names only itself as the members', async () => {
    const own = (await collection('ab', 'normal', { ids: ['a', 'b'] }).attempt())!;
    await expect(verifyCertificate(own.certificate, keys)).rejects.toThrow(/only 2 of the 7 nodes/);
  });
});
