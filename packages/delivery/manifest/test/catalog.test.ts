import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { effectiveConfig, loadCatalog, TIERS } from '../src/index.ts';
import { configurationProblems } from '@hypersync/settings';

const MANIFESTS_DIR = dirname(createRequire(import.meta.url).resolve('@hypersync/manifests/tier-mapping.json'));

describe('the manifests of this repository', () => {
  const catalog = loadCatalog();

  test('the seven tiers have 5, 7, 9, 12, 14, 14 and 14 mechanisms, and limits of 8, 12, 24 or unlimited nodes', () => {
    expect(catalog.tiers.map((tier) => [tier.id, tier.title, tier.mechanisms.length, tier.maxNodes])).toEqual([
      ['core', 'CORE', 5, 8],
      ['basic', 'Basic', 7, 12],
      ['pro', 'PRO', 9, 24],
      ['advanced', 'Advanced', 12, 0],
      ['qm-venture', 'QM Venture', 14, 0],
      ['qm-campaign', 'QM Campaign', 14, 0],
      ['qm-imperium', 'QM Imperium', 14, 0],
    ]);
  });

  test('each tier includes every mechanism of the tier below', () => {
    for (const [i, tier] of catalog.tiers.entries()) {
      expect(tier.mechanisms).toEqual(expect.arrayContaining([...(catalog.tiers[i - 1]?.mechanisms ?? [])]));
    }
  });

  test('every mechanism has a number, a profile, capabilities and defaults', () => {
    expect(catalog.mechanisms.map((mechanism) => mechanism.number)).toEqual(
      Array.from({ length: 14 }, (_, i) => i + 1),
    );
    for (const mechanism of catalog.mechanisms) {
      expect(mechanism.profile.memoryBytes).toBeGreaterThan(0);
      expect(mechanism.capabilities.faults).toMatch(/^(crash|byzantine)$/);
      expect(typeof mechanism.defaults).toBe('object');
    }
  });

  test('every file in manifests/ is read', () => {
    const files = readdirSync(MANIFESTS_DIR, { recursive: true, encoding: 'utf8' }).filter((name) =>
      /\.(ya?ml|json)$/.test(name),
    );
    expect(files.length).toBe(
      7 +
        14 +
        14 +
        'tier-mapping capability-matrix measured-costs tier-overrides validation-rules package'.split(' ').length,
    );
  });

  test('a tier overrides only the listed keys', () => {
    const standard = catalog.mechanisms.find((mechanism) => mechanism.id === 'crdt')?.defaults;
    expect(effectiveConfig(catalog, 'basic', 'crdt')).toEqual(standard);
    expect(effectiveConfig(catalog, 'core', 'crdt')).toEqual({
      ...standard,
      maxStateBytes: 16 * 1024 * 1024,
      maxTransferBytes: 32 * 1024 * 1024,
    });
  });

  test("asking for a mechanism outside a tier fails and lists the tier's mechanisms", () => {
    expect(() => effectiveConfig(catalog, 'core', 'raft')).toThrow(
      expect.objectContaining({
        code: 'HS-1102',
        message: 'CORE has no mechanism "raft".',
        hint: 'Use one of: gossip, vector-clock, crdt, merkle-tree, simple-bft.',
      }),
    );
  });
});

describe('the validation of edited manifests', () => {
  let copy: string;
  beforeEach(() => {
    copy = mkdtempSync(join(tmpdir(), 'manifests-'));
    cpSync(MANIFESTS_DIR, copy, { recursive: true });
  });
  afterEach(() => rmSync(copy, { recursive: true, force: true }));

  const edit = (file: string, from: string | RegExp, to: string): void => {
    const text = readFileSync(join(copy, file), 'utf8');
    const edited = text.replace(from, to);
    expect(edited, `${file} does not hold ${String(from)}`).not.toBe(text);
    writeFileSync(join(copy, file), edited);
  };
  const refusal = (): { code: string; message: string; hint: string } => {
    try {
      loadCatalog(copy);
    } catch (thrown) {
      const { code, message, hint } = thrown as { code: string; message: string; hint: string };
      return { code, message: message.replaceAll(`${copy}/`, ''), hint };
    }
    throw new Error('was accepted');
  };

  test('accepts an unedited copy', () => {
    expect(loadCatalog(copy)).toEqual(loadCatalog());
  });

  test("accepts a vendor's own mechanism that is added only in the manifests", () => {
    const last = '"firstTier": "qm-venture" }\n  ]';
    const row = {
      number: 15,
      id: 'own',
      title: 'Own',
      guarantee: 'total-order',
      weight: 'moderate',
      firstTier: 'qm-venture',
    };
    edit('tier-mapping.json', last, last.replace('\n', `,\n${JSON.stringify(row)}\n`));
    edit('capability-matrix.yaml', /^ {2}raft: (.*)under-half(.*\n)/m, '$&  own: $1none$2');
    edit('validation-rules.yaml', /mechanisms: 14/g, 'mechanisms: 15');
    for (const folder of ['profiles', 'defaults']) {
      cpSync(join(copy, folder, 'raft.yaml'), join(copy, folder, 'own.yaml'));
      edit(`${folder}/own.yaml`, 'mechanism: raft', 'mechanism: own');
    }
    const { mechanisms } = loadCatalog(copy);
    expect(mechanisms.at(-1)).toMatchObject({ id: 'own', capabilities: { tolerates: 'none' } });
  });

  /** The file, the old and new text, and the expected message and hint. */
  const EDITS: readonly (readonly [
    name: string,
    file: string,
    from: string | RegExp,
    to: string,
    message: string,
    hint: string,
  ])[] = [
    [
      'a duplicate mechanism',
      'tier-mapping.json',
      '"id": "raft", "title": "Raft"',
      '"id": "quorum", "title": "Raft"',
      'tier-mapping.json: $.mechanisms[6]: the mechanism "quorum" appears twice.',
      'Each mechanism starts in exactly one tier; remove one of the two.',
    ],
    [
      'numbers out of order',
      'tier-mapping.json',
      '"number": 7',
      '"number": 8',
      'tier-mapping.json: $.mechanisms[6].number is 8, but the mechanism is at position 7.',
      'Set $.mechanisms[6].number to 7.',
    ],
    [
      'tiers out of order',
      'tier-mapping.json',
      /(\{ "id": "core".*\}),\s*(\{ "id": "basic".*\})/,
      '$2, $1',
      'tier-mapping.json: $.tiers must be core, basic, pro, advanced, qm-venture, qm-campaign, qm-imperium, in this order; it is basic, core, pro, advanced, qm-venture, qm-campaign, qm-imperium.',
      'Restore the order.',
    ],
    [
      'a mechanism in another tier',
      'tier-mapping.json',
      /("id": "paxos".*"firstTier": )"pro"/,
      '$1"basic"',
      'tier-mapping.json: Basic has 8 mechanisms instead of 7.',
      'Correct $.mechanisms[*].firstTier in tier-mapping.json, or the rule "tier-has" in validation-rules.yaml.',
    ],
    [
      'a lower node limit in a higher tier',
      'validation-rules.yaml',
      '{ check: tier-has, tier: pro, mechanisms: 9, maxNodes: 24 }',
      '{ check: tier-has, tier: pro, mechanisms: 9, maxNodes: 25 }',
      'tier-mapping.json: PRO allows 24 nodes instead of 25.',
      'Correct $.tiers[2].maxNodes in tier-mapping.json, or the rule "tier-has" in validation-rules.yaml.',
    ],
    [
      'less evidence in a higher tier',
      'tiers/advanced.yaml',
      'provenance: true',
      'provenance: false',
      'tiers/advanced.yaml: $.evidence.provenance is false, but PRO requires it (a higher tier must not require less evidence).',
      'Correct $.evidence.provenance in tiers/advanced.yaml, or the rule "tiers-grow" in validation-rules.yaml.',
    ],
    [
      'a heavier mechanism that requires fewer resources',
      'profiles/pbft.yaml',
      'cpuCores: 2',
      'cpuCores: 0.1',
      'profiles/pbft.yaml: $.cpuCores is 0.1, less than the 0.25 of gossip, which is lightweight (a heavier mechanism must not require fewer resources).',
      'Correct $.cpuCores in profiles/pbft.yaml, or the rule "profile-order" in validation-rules.yaml.',
    ],
    [
      'minNodes above maxNodes',
      'profiles/raft.yaml',
      'minNodes: 1',
      'minNodes: 26',
      'profiles/raft.yaml: $.minNodes is 26, more than $.maxNodes, 25 (minNodes must not exceed maxNodes or the node limit of the lowest tier that includes the mechanism).',
      'Correct $.minNodes in profiles/raft.yaml, or the rule "profile-range" in validation-rules.yaml.',
    ],
    [
      'minNodes above the limit of the tier',
      'profiles/simple-bft.yaml',
      'minNodes: 4',
      'minNodes: 9',
      'profiles/simple-bft.yaml: $.minNodes is 9, more than the 8 that CORE allows (minNodes must not exceed maxNodes or the node limit of the lowest tier that includes the mechanism).',
      'Correct $.minNodes in profiles/simple-bft.yaml, or the rule "profile-range" in validation-rules.yaml.',
    ],
    [
      'a Byzantine mechanism for three nodes',
      'profiles/simple-bft.yaml',
      'minNodes: 4',
      'minNodes: 3',
      'profiles/simple-bft.yaml: $.minNodes is 3, but simple-bft needs 4 to tolerate Byzantine faults (n >= 3f + 1 with f = 1).',
      'Correct $.minNodes in profiles/simple-bft.yaml, or the rule "byzantine-nodes" in validation-rules.yaml.',
    ],
    [
      'a file named for another tier',
      'tiers/pro.yaml',
      'id: pro',
      'id: basic',
      'tiers/pro.yaml: $.id is "basic", but the file is named for "pro".',
      'Set $.id to "pro", or rename the file.',
    ],
    [
      'a profile of another mechanism',
      'profiles/raft.yaml',
      'mechanism: raft',
      'mechanism: paxos',
      'profiles/raft.yaml: $.mechanism is "paxos", but the file is named for "raft".',
      'Set $.mechanism to "raft", or rename the file.',
    ],
    [
      'an override for a mechanism outside the tier',
      'tier-overrides.yaml',
      'basic: {}',
      'basic: { paxos: { preVote: true } }',
      'tier-overrides.yaml: $.tiers.basic.paxos: Basic has no mechanism "paxos".',
      'Remove it, or correct its name.',
    ],
    [
      'an override of a key that does not exist',
      'tier-overrides.yaml',
      'pro: {}',
      'pro: { raft: { electionTimeout: 1 } }',
      'tier-overrides.yaml: $.tiers.pro.raft.electionTimeout is not a key of the default configuration.',
      'Known keys: electionTimeoutMs, heartbeatIntervalMs, proposalTimeoutMs, leaseMs, maxAppendBytes, maxInflightAppends, maxInflightBytes, maxUncommittedBytes, maxPending, snapshotChunkBytes, maxSnapshotBytes, retainedBytes.',
    ],
    [
      'an override of another type',
      'tier-overrides.yaml',
      'pro: {}',
      'pro: { raft: { maxPending: "many" } }',
      'tier-overrides.yaml: $.tiers.pro.raft.maxPending must be a number.',
      'Known keys: electionTimeoutMs, heartbeatIntervalMs, proposalTimeoutMs, leaseMs, maxAppendBytes, maxInflightAppends, maxInflightBytes, maxUncommittedBytes, maxPending, snapshotChunkBytes, maxSnapshotBytes, retainedBytes.',
    ],
    [
      'an override that breaks a rule between keys',
      'tier-overrides.yaml',
      'pro: {}',
      'pro: { raft: { heartbeatIntervalMs: 400 } }',
      'tier-overrides.yaml: $.tiers.pro.raft.electionTimeoutMs is 1000; it must be at least 5 times heartbeatIntervalMs, 2000 (a few lost heartbeats must not start an election).',
      'Correct $.tiers.pro.raft.electionTimeoutMs in tier-overrides.yaml.',
    ],
    [
      'defaults that break a rule between keys',
      'defaults/raft.yaml',
      'electionTimeoutMs: 1000',
      'electionTimeoutMs: 200',
      'defaults/raft.yaml: $.config.electionTimeoutMs is 200; it must be at least 5 times heartbeatIntervalMs, 500 (a few lost heartbeats must not start an election).',
      'Correct $.config.electionTimeoutMs in defaults/raft.yaml.',
    ],
    [
      'a mechanism that is missing from the capability matrix',
      'capability-matrix.yaml',
      /^ {2}raft: .*\n/m,
      '',
      'capability-matrix.yaml: $.mechanisms lacks "raft".',
      'Add a row for raft.',
    ],
  ];

  test.each(EDITS)('refuses %s', (_, file, from, to, message, hint) => {
    edit(file, from, to);
    expect(refusal()).toEqual({ code: 'HS-1106', message, hint });
  });

  test('an unlimited tier below a limited one is refused', () => {
    edit('tier-mapping.json', '"maxNodes": 12', '"maxNodes": 0');
    edit(
      'validation-rules.yaml',
      'tier: basic, mechanisms: 7, maxNodes: 12',
      'tier: basic, mechanisms: 7, maxNodes: 0',
    );
    expect(refusal().message).toBe(
      'tier-mapping.json: PRO allows 24 nodes, but Basic allows any number (a higher tier must not allow fewer nodes).',
    );
  });

  test('names a missing file and an unexpected file', () => {
    rmSync(join(copy, 'profiles/raft.yaml'));
    expect(refusal()).toMatchObject({ code: 'HS-1107', message: 'profiles/raft.yaml is missing.' });
    cpSync(join(MANIFESTS_DIR, 'profiles/raft.yaml'), join(copy, 'profiles/raft.yaml'));
    writeFileSync(join(copy, 'defaults/rafft.yaml'), '');
    expect(refusal()).toMatchObject({
      code: 'HS-1107',
      message: 'defaults/rafft.yaml: the file name matches no known ID.',
    });
  });

  test('a folder that cannot be read is an error that names it', () => {
    expect(() => loadCatalog(join(copy, 'nowhere'))).toThrow(expect.objectContaining({ code: 'HS-1107' }));
  });
});

describe('rules between the keys of a configuration', () => {
  const rules = {
    catalog: [],
    configuration: [
      { mechanism: 'raft', key: 'electionTimeoutMs', atLeast: 5, times: 'heartbeatIntervalMs', why: 'lost heartbeats' },
    ],
  };

  test('reports a violated rule with its values and reason', () => {
    expect(configurationProblems(rules, 'raft', { electionTimeoutMs: 200, heartbeatIntervalMs: 50 })).toEqual([
      {
        key: 'electionTimeoutMs',
        message: 'is 200; it must be at least 5 times heartbeatIntervalMs, 250 (lost heartbeats)',
      },
    ]);
  });

  test('allows equal values, and ignores other mechanisms', () => {
    expect(configurationProblems(rules, 'raft', { electionTimeoutMs: 250, heartbeatIntervalMs: 50 })).toEqual([]);
    expect(configurationProblems(rules, 'paxos', { electionTimeoutMs: 1, heartbeatIntervalMs: 50 })).toEqual([]);
  });
});

test('the order of tiers is fixed', () => {
  expect(TIERS).toEqual(['core', 'basic', 'pro', 'advanced', 'qm-venture', 'qm-campaign', 'qm-imperium']);
});
