import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { MultiSignatureManager, WeightedVotingSystem } from '@hypersync/governance';
import { multiSignatureDriver, type MultiSignatureDriver } from '../../src/driver/multi-signatures.ts';

const IDS = ['a', 'b', 'c', 'd'];
const HASH = new Uint8Array(32).fill(7);

const newDriver = (): MultiSignatureDriver => multiSignatureDriver(generateKeyPairSync('ml-dsa-87').privateKey);

/** Creates four members with real keys. Each has a manager, and only the drivers hold private keys. */
function committee() {
  const voting = new WeightedVotingSystem();
  for (const id of IDS) voting.registerNode(id, 50_000n);
  voting.calculateWeights();
  const drivers = new Map(IDS.map((id) => [id, newDriver()]));
  const manager = (): MultiSignatureManager => {
    const made = new MultiSignatureManager({
      members: voting.weightTable()!,
      config: { domain: 'test', threshold: 3 },
    });
    for (const [id, { publicKey }] of drivers) made.registerPublicKey(id, publicKey);
    return made;
  };
  return { drivers, manager };
}

describe('ML-DSA-87 multi-signatures with real keys', () => {
  it('aggregates three of four signatures, and detects one changed byte', async () => {
    const { drivers, manager } = committee();
    const collecting = manager();
    collecting.openAggregation(HASH);
    for (const signer of ['a', 'c', 'd']) {
      const signature = await drivers.get(signer)!.sign(collecting.bytesToSign(HASH));
      const request = collecting.addPartialSignature(HASH, { signer, signature });
      if (typeof request === 'string') throw new TypeError(request);
      const valid = await drivers.get('b')!.verify(request);
      expect(collecting.answerVerification(request.id, valid)).toMatchObject({ kind: 'partial', signer, valid: true });
    }
    const aggregate = collecting.finalizeAggregation(HASH)!;
    expect(aggregate.partials.map(({ signer }) => signer)).toEqual(['a', 'c', 'd']);
    const verdicts = async (signature: Uint8Array): Promise<boolean[]> => {
      const partials = aggregate.partials.map((partial, i) => (i === 1 ? { ...partial, signature } : partial));
      const asked = manager().verifyAggregatedSignature({ ...aggregate, partials });
      if (typeof asked === 'string') throw new TypeError(asked);
      return Promise.all(asked.requests.map(async (request) => drivers.get('b')!.verify(request)));
    };
    const genuine = aggregate.partials[1]!.signature;
    expect(await verdicts(genuine)).toEqual([true, true, true]);
    const changed = genuine.slice();
    changed[100]! ^= 1;
    expect(await verdicts(changed)).toEqual([true, false, true]);
  });

  it('treats malformed keys and signatures as invalid without throwing', async () => {
    const { publicKey, sign, verify } = newDriver();
    const message = Uint8Array.of(1, 2, 3);
    const signature = await sign(message);
    const ask = (key: Uint8Array, bytes: Uint8Array) =>
      verify({ id: 1, signer: 'a', publicKey: key, message, signature: bytes });
    expect(await ask(publicKey, signature)).toBe(true);
    expect(await ask(publicKey.subarray(1), signature)).toBe(false);
    expect(await ask(new Uint8Array(0), signature)).toBe(false);
    expect(await ask(publicKey, signature.subarray(1))).toBe(false);
    expect(await ask(publicKey, new Uint8Array(0))).toBe(false);
    expect(await ask(newDriver().publicKey, signature)).toBe(false);
  });

  it('runs in the thread pool without blocking the event loop', async () => {
    const { publicKey, sign, verify } = newDriver();
    const message = new Uint8Array(1000);
    const signature = await sign(message);
    const order: string[] = [];
    setImmediate(() => order.push('the next turn'));
    const ask = async (id: number) => verify({ id, signer: 'a', publicKey, message, signature });
    const answers = Array.from({ length: 100 }, (_, id) => ask(id).then((valid) => order.push(`valid: ${valid}`)));
    await Promise.all(answers);
    expect(order.filter((what) => what === 'valid: true')).toHaveLength(100);
    expect(order.at(-1)).not.toBe('the next turn');
    expect(order).toContain('the next turn');
  });

  it('rejects a key of another type', () => {
    const { privateKey } = generateKeyPairSync('ed25519');
    expect(() => multiSignatureDriver(privateKey)).toThrow(/ML-DSA-87/);
  });
});
