import { readFileSync } from 'node:fs';
import { canonicalJsonBytes, fromUtf8, toUtf8, type JsonValue } from '@hypersync/base';
import {
  anchorStatement,
  EVIDENCE_TARGET,
  policyStatement,
  SIGSTORE_ROOT_TARGET,
  type AdditionalDemand,
  type EvidencePolicy,
  type SignedEvidence,
} from '@hypersync/manifest';
import { bundleName } from '@hypersync/store';
import { fakeRegistry, fakeSigningKey, makeArtifact, type FakeArtifact, type FakeSigningKey } from '@hypersync/testkit';
import { parseSigstoreRoot } from '@hypersync/trust';
import { signerOf } from '../../../packages/delivery/publisher/src/signer.ts';
import { signWitnessed } from '../../../packages/delivery/publisher/src/sigstore/sign-witnessed.ts';
import {
  IDENTITY,
  ISSUER,
  startSigstoreServices,
} from '../../../packages/delivery/publisher/test/sigstore/sigstore-services.ts';
import type { Host } from '../fixture.ts';

export const mlDsaKey = (id: string): FakeSigningKey => fakeSigningKey(id, 'ml-dsa-87');
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

/** Adds an evidence policy for the tier PRO, and additional bundles, to the fake vendor of a host. */
export class EvidenceVendor {
  readonly host: Host;
  anchors = [mlDsaKey('root-ml-dsa-1')];
  packageKey = mlDsaKey('plugins-ml-dsa-1');
  demand: AdditionalDemand = { mlDsa: true, timestamp: false, log: false, keyless: false, hsm: false };
  version = 0;
  /** The additional bundles that the registry serves, by file name. */
  readonly bundles = new Map<string, Uint8Array>();
  #trustedRoot: Uint8Array | null = null;

  constructor(host: Host) {
    this.host = host;
    host.registry = () => ({
      ...fakeRegistry(host.vendor),
      additionalBundle: async (wanted) => this.bundles.get(bundleName(wanted, wanted.kind)) ?? null,
    });
  }

  /** Gives the host an installer with the newest anchor key compiled in. */
  compileAnchor(): void {
    const anchor = { ...this.host.vendor.anchor, mlDsaKey: this.anchors.at(-1)!.spki };
    this.host.overrides = { ...this.host.overrides, anchor };
  }

  async signPackages(key = this.packageKey): Promise<void> {
    const { offered, policy } = this.host.vendor;
    const { builder, source } = policy.rules[0]!;
    for (const { entry, files, tarball } of offered.values()) {
      const { name, version } = entry;
      const { bundle } = await makeArtifact({ name, version, files, tarball, key, builder, source });
      this.bundles.set(bundleName(entry, 'ml-dsa'), bundle);
    }
  }

  /** Demands a timestamp and a log entry, and gets them from services on loopback. */
  async witnessPackages({ isKeyless = false, key = this.host.vendor.signingKey } = {}): Promise<void> {
    const services = await startSigstoreServices();
    try {
      const { url, timestampUrl, tokenFile } = services;
      const keyless = isKeyless ? { fulcioUrl: url, issuer: ISSUER, identity: IDENTITY, tokenFile } : null;
      const trustedRoot = readFileSync(services.trustedRootFile);
      const settings = { timestampUrl, rekorUrl: url, keyless, caFile: null };
      const configuration = { settings, trustedRoot, root: parseSigstoreRoot(trustedRoot) };
      const signer = () => signerOf(key.id, key.algorithm, key.privateKey);
      for (const artifact of this.host.vendor.offered.values()) {
        const bundle = await signWitnessed(statementOf(artifact), configuration, signer);
        this.bundles.set(bundleName(artifact.entry, 'witnessed'), bundle);
      }
      this.#trustedRoot = trustedRoot;
      this.demand = { ...this.demand, timestamp: true, log: true, keyless: isKeyless };
    } finally {
      await services.close();
    }
  }

  /** Signs the next version of the policy. */
  signPolicy(changes: Partial<EvidencePolicy> = {}): SignedEvidence {
    const { id, spki } = this.packageKey;
    const policy: EvidencePolicy = {
      schemaVersion: 1,
      kind: 'evidence-policy',
      version: ++this.version,
      tiers: { pro: this.demand },
      mlDsaKeys: [{ id, algorithm: 'ml-dsa-87', spki, revoked: false }],
      keyless: this.demand.keyless ? { issuer: ISSUER, identity: IDENTITY } : null,
      hsmKeys: [],
      ...changes,
    };
    const bytes = canonicalJsonBytes(policy as unknown as JsonValue);
    const anchors = this.anchors.map(({ spki: key }, index) => {
      const endorsement = this.anchors[index - 1]?.sign(anchorStatement(index, key));
      return { key, endorsement: endorsement === undefined ? null : base64(endorsement) };
    });
    const signature = base64(this.anchors.at(-1)!.sign(policyStatement(bytes)));
    return { schemaVersion: 1, kind: 'signed-evidence', anchors, policy: base64(bytes), signature };
  }

  /** Publishes a release with this `evidence.json`. It needs only the classical keys. */
  publish(evidence = this.signPolicy()): void {
    this.host.vendor.publish({
      top: (targets) => {
        targets.set(EVIDENCE_TARGET, toUtf8(JSON.stringify(evidence)));
        if (this.#trustedRoot !== null) targets.set(SIGSTORE_ROOT_TARGET, this.#trustedRoot);
      },
    });
  }
}

/** Publishes a release that demands ML-DSA bundles. The host's installer has the anchor key unless told otherwise. */
export async function withEvidence(host: Host, { isAnchored = true } = {}): Promise<EvidenceVendor> {
  const evidence = new EvidenceVendor(host);
  if (isAnchored) evidence.compileAnchor();
  await evidence.signPackages();
  evidence.publish();
  return evidence;
}

function statementOf({ bundle }: FakeArtifact): Buffer {
  return Buffer.from(
    (JSON.parse(fromUtf8(bundle)) as { dsseEnvelope: { payload: string } }).dsseEnvelope.payload,
    'base64',
  );
}
