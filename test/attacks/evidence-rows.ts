import { fromUtf8, toUtf8 } from '@hypersync/base';
import { fakeSigningKey, type SignedJson } from '@hypersync/testkit';
import { mlDsaKey, withEvidence, type EvidenceVendor } from '../../installer/test/evidence/evidence-vendor.ts';
import { serializeChecksums } from '../../packages/delivery/store/src/checksum-manifest.ts';
import { ISSUER } from '../../packages/delivery/publisher/test/sigstore/sigstore-services.ts';
import type { AttackCase, AttackRow, Bench } from './fixture.ts';

const ML_DSA = 'mechanism-raft-1.0.0.ml-dsa.sigstore.json';
const WITNESSED = 'mechanism-raft-1.0.0.witnessed.sigstore.json';

type Step = (evidence: EvidenceVendor, bench: Bench) => unknown;

/** `fresh` and `installed` hosts have the anchor key compiled in. A `pinned` host has only seen it. */
function attack(
  label: string,
  host: 'fresh' | 'installed' | 'pinned',
  [expected, saying]: readonly [string, RegExp],
  step: Step,
): AttackCase {
  const arrange = async (bench: Bench): Promise<void> => {
    const evidence = await withEvidence(bench.host, { isAnchored: host !== 'pinned' });
    if (host !== 'fresh') await bench.installOnce();
    await step(evidence, bench);
  };
  return { label, expected, saying, arrange };
}

function editBundle({ bundles }: EvidenceVendor, name: string, edit: (bundle: SignedJson) => unknown): void {
  const bundle = JSON.parse(fromUtf8(bundles.get(name)!)) as SignedJson;
  edit(bundle);
  bundles.set(name, toUtf8(JSON.stringify(bundle)));
}

/** Signs the packages and the policy with the attacker's ML-DSA keys. */
async function forge(evidence: EvidenceVendor) {
  const genuine = evidence.signPolicy();
  evidence.anchors = [mlDsaKey('root-ml-dsa-1')];
  evidence.packageKey = mlDsaKey('plugins-ml-dsa-1');
  await evidence.signPackages();
  return { genuine, forged: evidence.signPolicy() };
}

const witnessed =
  (step: Step, options: Parameters<EvidenceVendor['witnessPackages']>[0] = {}): Step =>
  async (evidence, bench) => {
    await evidence.witnessPackages(options);
    evidence.publish();
    await step(evidence, bench);
  };

/** Deletes files from the installed generation, optionally rewrites its checksums to match, and runs `validate`. */
function deleted(label: string, names: RegExp, outcome: readonly [string, RegExp], { reseal = true } = {}): AttackCase {
  const step: Step = (_, { host: { disk }, root }) => {
    const folder = `${root}/generations/1`;
    const stored = () => disk.readDirectory(`${folder}/metadata`).map((name) => `metadata/${name}`);
    for (const name of stored()) if (names.test(name)) disk.remove(`${folder}/${name}`);
    if (!reseal) return;
    const files = ['lock.json', 'manifest.json', ...stored()];
    const seal = serializeChecksums(new Map(files.map((name) => [name, disk.readFile(`${folder}/${name}`, 1e7)])));
    disk.remove(`${folder}/seal.json`);
    disk.writeFile(`${folder}/seal.json`, seal, 0o444);
  };
  return { ...attack(label, 'installed', outcome, step), command: ({ host }) => host.json('validate') };
}

/** Attacks on the additional bundles and on `evidence.json`. The attacker holds every classical key. */
export const EVIDENCE_ROWS: readonly AttackRow[] = [
  {
    id: 'E01',
    name: 'an ML-DSA bundle is stripped, swapped or forged',
    cases: [
      attack('stripped', 'fresh', ['HS-1213', /is missing/], ({ bundles }) => bundles.delete(ML_DSA)),
      attack('stripped from the runtime', 'fresh', ['HS-1213', /runtime is missing/], ({ bundles }) =>
        bundles.delete('runtime-1.0.0.ml-dsa.sigstore.json'),
      ),
      attack('stripped from an upgrade', 'installed', ['HS-1213', /is missing/], async (evidence, { vendor }) => {
        await vendor.addPlugin('raft', '1.0.1');
        evidence.publish();
      }),
      attack("another package's", 'fresh', ['HS-1213', /different statement/], ({ bundles }) =>
        bundles.set(ML_DSA, bundles.get(ML_DSA.replace('raft', 'paxos'))!),
      ),
      attack('the classical bundle', 'fresh', ['HS-1214', /may not sign/], ({ bundles }, { vendor }) =>
        bundles.set(ML_DSA, vendor.offered.get('raft')!.bundle),
      ),
      attack("a classical key under the ML-DSA key's ID", 'fresh', ['HS-1215', /./], (evidence) =>
        evidence.signPackages(fakeSigningKey(evidence.packageKey.id)),
      ),
    ],
  },
  {
    id: 'E02',
    name: 'evidence.json is stripped or rolled back',
    cases: [
      ...(['fresh', 'pinned'] as const).map((host) =>
        attack(`stripped, ${host} host`, host, ['HS-1221', /not in the catalog/], (_, { vendor }) => vendor.publish()),
      ),
      attack('rolled back', 'fresh', ['HS-1221', /accepted version 3/], async (evidence, bench) => {
        const old = evidence.signPolicy();
        evidence.publish();
        await bench.installOnce();
        evidence.publish(old);
      }),
    ],
  },
  {
    id: 'E03',
    name: 'evidence.json is signed again without the anchor key',
    cases: [
      ...(['fresh', 'pinned'] as const).map((host) =>
        attack(`a new chain, ${host} host`, host, ['HS-1221', /does not descend/], async (evidence) =>
          evidence.publish((await forge(evidence)).forged),
        ),
      ),
      attack('a key appended to the chain', 'fresh', ['HS-1221', /not endorsed/], async (evidence) => {
        const { genuine, forged } = await forge(evidence);
        evidence.publish({ ...forged, anchors: [...genuine.anchors, ...forged.anchors] });
      }),
      attack('another policy under the chain', 'fresh', ['HS-1221', /not signed by/], async (evidence) => {
        const { genuine, forged } = await forge(evidence);
        evidence.publish({ ...forged, anchors: genuine.anchors });
      }),
      attack('a fork from a retired key', 'installed', ['HS-1221', /does not descend/], async (evidence, bench) => {
        evidence.anchors[1] = mlDsaKey('root-ml-dsa-2');
        evidence.publish();
        await bench.installOnce();
        evidence.anchors[1] = mlDsaKey('root-ml-dsa-2');
        evidence.publish();
      }),
      attack('a classical anchor key', 'fresh', ['HS-1221', /not ML-DSA-87/], (evidence) => {
        evidence.anchors.push(fakeSigningKey('root-ml-dsa-2', 'ed25519'));
        evidence.publish();
      }),
    ],
  },
  {
    id: 'E04',
    name: 'an evidence requirement is dropped or not met',
    cases: [
      attack('ML-DSA is dropped', 'installed', ['HS-1222', /an ML-DSA signature/], (evidence) =>
        evidence.publish(evidence.signPolicy({ tiers: {} })),
      ),
      attack('the key is not in an HSM', 'fresh', ['HS-1214', /HSM/], (evidence) =>
        evidence.publish(evidence.signPolicy({ tiers: { pro: { ...evidence.demand, hsm: true } } })),
      ),
    ],
  },
  {
    id: 'E05',
    name: 'a witnessed bundle lacks what the tier demands',
    cases: [
      attack(
        'stripped',
        'fresh',
        ['HS-1213', /witnessed .* is missing/],
        witnessed(({ bundles }) => bundles.delete(WITNESSED)),
      ),
      attack(
        'no timestamp',
        'fresh',
        ['HS-1213', /no RFC 3161 timestamp/],
        witnessed((evidence) =>
          editBundle(evidence, WITNESSED, (bundle) => delete bundle['verificationMaterial'].timestampVerificationData),
        ),
      ),
      attack(
        'no log entry',
        'fresh',
        ['HS-1213', /no transparency-log entry/],
        witnessed((evidence) =>
          editBundle(evidence, WITNESSED, (bundle) => bundle['verificationMaterial'].tlogEntries.pop()),
        ),
      ),
      attack(
        "another package's",
        'fresh',
        ['HS-1213', /different statement/],
        witnessed(({ bundles }) => bundles.set(WITNESSED, bundles.get(WITNESSED.replace('raft', 'paxos'))!)),
      ),
      attack(
        'another key',
        'fresh',
        ['HS-1214', /may not sign/],
        witnessed(() => {}, { key: fakeSigningKey('other') }),
      ),
      attack(
        'another identity',
        'fresh',
        ['HS-1214', /witnessed/],
        witnessed(
          (evidence) =>
            evidence.publish(evidence.signPolicy({ keyless: { issuer: ISSUER, identity: 'other@example.com' } })),
          { isKeyless: true },
        ),
      ),
    ],
  },
  {
    id: 'E06',
    name: 'evidence is deleted from a generation',
    cases: [
      deleted('all of it', /evidence|ml-dsa/, ['HS-1504', /is missing/], { reseal: false }),
      deleted('a bundle, with new checksums', /raft.*ml-dsa/, ['HS-1213', /is missing/]),
      deleted('evidence.json, with new checksums', /evidence/, ['HS-1504', /evidence.json is missing/]),
    ],
  },
];
