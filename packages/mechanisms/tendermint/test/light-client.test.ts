import { hashKey, sha256 } from '@hypersync/consensus-kit';
import { beforeAll, describe, expect, it } from 'vitest';
import { encodeHeader, makeBlock } from '../src/chain/block.ts';
import { contradiction } from '../src/evidence.ts';
import {
  decodeLightBlock,
  divergence,
  encodeLightBlock,
  LightClient,
  lightBlockOf,
  type LightBlock,
} from '../src/light-client.ts';
import { ValidatorSet } from '../src/chain/validators.ts';
import { voteStatement, type Vote } from '../src/chain/vote.ts';
import { Cluster, decidedBy, verifyAs } from './cluster.ts';

/**
 * A real chain of 40 heights in which n7, n6, n5 (weight 20, 20, 20 of 200) lose their votes one after another: the
 * sets change, so that trust cannot simply jump.
 */
const WEIGHTS = { n1: 35, n2: 35, n3: 35, n4: 35, n5: 20, n6: 20, n7: 20 };
const GUILTY = ['n7', 'n6', 'n5'] as const;

let cluster: Cluster;
let blocks: LightBlock[];

beforeAll(() => {
  cluster = new Cluster(WEIGHTS, { config: { validatorPeriod: 4 } });
  for (let k = 0; k < 24; k++) {
    const culprit = k % 8 === 2 ? GUILTY[(k - 2) / 8] : undefined;
    if (culprit !== undefined) cluster.say(culprit, { t: 'evidence', proofs: [crime(culprit)] }, ['n1']);
    cluster.propose('n1', `v${k}`);
    cluster.pass(60);
  }
  let chain = cluster.genesis;
  blocks = decidedBy(cluster, 'n1').map((decided) => {
    const { members, ids } = chain.validators.table;
    const { height } = decided.block.header;
    // all have signed
    const commit = cluster.certificate(ids, 'precommit', decided.commit.round, decided.block, -1, height);
    const light = lightBlockOf({ ...decided, commit }, members);
    chain = chain.apply(decided.block);
    return light;
  });
});

function crime(culprit: string): Uint8Array {
  const [first, second] = [1, 2].map((fill) => {
    const vote: Vote = { type: 'prevote', height: 99, round: 0, id: new Uint8Array(32).fill(fill), polRound: -1 };
    const payload = voteStatement(vote);
    return { payload, signature: cluster.sign(culprit, payload) };
  });
  return contradiction(culprit, first!, second!)!.proof;
}

function client(options: Partial<ConstructorParameters<typeof LightClient>[0]> = {}): LightClient {
  const rules = { validatorPeriod: 4 };
  return new LightClient({ chain: { epoch: 1, members: cluster.members, rules }, verify: verifyAs, ...options });
}

/** Offers the wanted blocks until the target is trusted or refused, and records the requested heights. */
function follow(light: LightClient, target: number, now?: number): { asked: number[]; verdict: unknown } {
  const asked: number[] = [];
  let verdict: unknown = 'trusted';
  light.aim(target);
  for (let height = light.wanted(); height !== null; height = light.wanted()) {
    asked.push(height);
    verdict = light.offer(blocks[height - 1]!, now);
  }
  return { asked, verdict };
}

describe('a light client', () => {
  it('skips to a distant header that its trusted validators have signed', () => {
    const light = client();
    expect(blocks.length).toBeGreaterThanOrEqual(24);
    expect(follow(light, 24)).toEqual({ asked: [24], verdict: 'trusted' });
    expect(light.height).toBe(24);
    expect(light.trusted(24)).toBe(blocks[23]);
    expect(light.trusted(12)).toBeUndefined();
  });

  it('refuses an asynchronous verifier, and a trusting period without the time', () => {
    expect(() => follow(client({ verify: (async () => false) as never }), 1)).toThrow('it returned a Promise');
    expect(() => client({ trustingPeriod: 1 }).check(blocks[0]!)).toThrow('needs the current time');
    expect(() => client().check(blocks[0]!, Number.NaN)).toThrow('must be a number of microseconds');
  });

  it('bisects when too few trusted validators have signed', () => {
    const strict = { trustLevel: { numerator: 17, denominator: 20 } };
    const { asked, verdict } = follow(client(strict), 24);
    expect(verdict).toBe('trusted');
    expect(asked).toEqual([24, 12]);
  });

  it('verifies adjacent headers sequentially, using the next validator set', () => {
    const light = client();
    for (let height = 1; height <= 12; height++) expect(follow(light, height).asked).toEqual([height]);
    expect(new Set(blocks.map(({ validators }) => validators.length))).toEqual(new Set([7, 6, 5, 4]));
  });

  it.each([
    [
      'a commit of two thirds or less',
      (block: LightBlock) => ({ ...block, commit: { ...block.commit, votes: block.commit.votes.slice(1, 3) } }),
    ],
    [
      'a forged signature',
      (block: LightBlock) => ({
        ...block,
        commit: {
          ...block.commit,
          votes: block.commit.votes.map((one) => ({ ...one, signature: new Uint8Array(32) })),
        },
      }),
    ],
    [
      'validators that the header does not name',
      (block: LightBlock) => ({ ...block, validators: block.validators.slice(1) }),
    ],
    ['the commit of another block', (block: LightBlock) => ({ ...block, commit: blocks[3]!.commit })],
    [
      'a changed header',
      (block: LightBlock) => ({ ...block, header: { ...block.header, time: block.header.time + 1 } }),
    ],
    [
      'a changed header that only the unsigned key of the commit names',
      (block: LightBlock) => {
        const header = { ...block.header, payloadHash: new Uint8Array(32) };
        return { ...block, header, commit: { ...block.commit, key: hashKey(sha256(encodeHeader(header))) } };
      },
    ],
    [
      'a header that splits the signed bytes into other hashes',
      (block: LightBlock) => {
        const { payloadHash, evidenceHash } = block.header;
        const joined = Uint8Array.of(...payloadHash, ...evidenceHash);
        return { ...block, header: { ...block.header, payloadHash: joined, evidenceHash: new Uint8Array(0) } };
      },
    ],
  ])('refuses %s', (_name, change) => {
    const light = client();
    light.aim(10);
    expect(light.offer(change(blocks[9]!))).toHaveProperty('refused');
    expect(light.height).toBe(0);
    expect(light.wanted()).toBeNull();
  });

  it('rejects another chain, an expired trusting period and non-monotonic headers', () => {
    const elsewhere = client({
      chain: { epoch: 2, members: cluster.members, rules: { validatorPeriod: 4 } },
    });
    expect(follow(elsewhere, 10).verdict).toHaveProperty('refused');
    const light = client({ trusted: blocks[4]!, trustingPeriod: 100 });
    expect(follow(light, 10, blocks[4]!.header.time + 101).verdict).toHaveProperty('refused');
    expect(follow(light, 10, blocks[4]!.header.time + 100).verdict).toBe('trusted');
    expect(light.check(blocks[7]!, 0)).toHaveProperty('refused');
    light.aim(3);
    expect(light.wanted()).toBeNull();
    expect(light.offer(blocks[11]!)).toHaveProperty('refused');
  });

  it.each([
    [{}, 10_000_000],
    [{ maxClockDrift: 500, trustingPeriod: 1_000_000 }, 500],
  ])('with the options %j refuses a header that is %i microseconds in the future', (options, drift) => {
    const { time } = blocks[9]!.header;
    expect(follow(client(options), 10, time - drift).verdict).toEqual({ refused: 'the block time is in the future' });
    expect(follow(client(options), 10, time - drift + 1).verdict).toBe('trusted');
  });

  it('rejects a fabricated validator set, even if all of it signed (phantom validators, F4)', () => {
    const phantoms = [
      { id: 'n5', weight: 1 },
      { id: 'n6', weight: 1 },
    ];
    const forged = forge(phantoms, ['n5', 'n6']);
    const light = client({ trusted: blocks[11]! });
    light.aim(forged.header.height);
    expect(light.offer(forged)).toBe('not-enough-trust'); // 40 of the trusted 180 is too little, so it bisects
    expect(light.height).toBe(12);
  });

  it('throws on invalid options', () => {
    expect(() => client({ trustLevel: { numerator: 1, denominator: 4 } })).toThrow(RangeError);
    expect(() => client({ trustLevel: { numerator: 2, denominator: 2 } })).toThrow(RangeError);
    expect(() => client({ trusted: { ...blocks[0]!, validators: [] } })).toThrow(RangeError);
  });

  it('encodes and decodes blocks within a size limit', () => {
    for (const block of blocks) {
      const bytes = encodeLightBlock(block, cluster.members);
      expect(decodeLightBlock(bytes, cluster.members)).toEqual(block);
      expect(decodeLightBlock(bytes.slice(1), cluster.members)).toBeNull();
    }
  });
});

function forge(validators: LightBlock['validators'], signers: readonly string[], height = 20): LightBlock {
  const like = blocks[height - 1]!;
  const { hash } = new ValidatorSet(validators);
  const block = makeBlock({ ...like.header, validatorsHash: hash, nextValidatorsHash: hash }, [], []);
  const commit = cluster.certificate(signers, 'precommit', like.commit.round, block, -1, height);
  return { header: block.header, commit, validators };
}

describe('two clients that received conflicting blocks', () => {
  it('produce evidence against validators that signed both in one round, and list the other signers', () => {
    const { commit, ...rest } = blocks[19]!;
    const ours = { ...rest, commit: { ...commit, votes: commit.votes.slice(1) } };
    const forged = forge(ours.validators, ['n1', 'n2', 'n3', 'n4']);
    const { proven, suspects } = divergence(ours, forged);
    const guilty = proven.map(({ culprit, kind }) => `${culprit} ${kind}`);
    expect(guilty).toEqual(['n2 double-vote', 'n3 double-vote', 'n4 double-vote']);
    expect(suspects).toEqual(['n1']);
    expect(divergence(ours, ours)).toEqual({ proven: [], suspects: [] });
  });

  it('detect a lunatic attack when a header contradicts its parent (F5)', () => {
    const parent = blocks[18]!;
    const wrong = makeBlock({ ...blocks[19]!.header, time: parent.header.time }, [], []);
    const commit = cluster.certificate(['n1', 'n2', 'n3'], 'precommit', 9, wrong, -1, 20);
    const theirs = { header: wrong.header, commit, validators: blocks[19]!.validators };
    const { proven } = divergence(blocks[19]!, theirs, parent);
    expect(proven.map(({ culprit, kind }) => `${culprit} ${kind}`)).toEqual(['n1 lunatic', 'n2 lunatic', 'n3 lunatic']);
  });
});
