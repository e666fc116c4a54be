import { fromUtf8, sha512Hex, toUtf8 } from '@hypersync/base';
import { OLDEST_NODE } from '@hypersync/base/old-node';
import { issueLicense, sealSuccessor, type LicenseTerms } from '@hypersync/entitlement';
import {
  effectiveConfig,
  loadCatalog,
  shardOf,
  successorPath,
  tierCovers,
  type Catalog,
  type FileDigest,
  type PluginEntry,
  type Revocation,
  type RuntimeEntry,
  type SignerPolicy,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import type { MetadataSource, TrustAnchor } from '@hypersync/trust';
import {
  makeArtifact,
  pluginFiles,
  runtimeFiles,
  type ArtifactRequest,
  type FakeArtifact,
} from './vendor-artifacts.ts';
import { fakeSigningKey, type FakeSigningKey } from './vendor-keys.ts';
import { FakeRepository, isoSeconds, type RepositoryEdit } from './vendor-repository.ts';
import { idleRuntimeSource, soloPluginSource } from './vendor-sources.ts';

/** What a fake vendor publishes. */
export interface FakeVendorOptions {
  /**
   * The time of the first publication, in ms since the Unix epoch.
   * @default 2030-01-01
   */
  readonly now?: number;
  /**
   * The tiers to publish.
   * @default ['core', 'basic', 'pro']
   */
  readonly tiers?: readonly TierId[];
  /**
   * The ids of the mechanisms to build plugins for.
   * @default gossip and crdt (CORE), raft (Basic) and paxos (PRO)
   */
  readonly mechanisms?: readonly string[];
  readonly version?: string;
  /**
   * Returns the content of `plugin.mjs`.
   * @default soloPluginSource
   */
  readonly plugin?: (id: string, version: string) => string;
  /** All files of the runtime package, by path. The default runtime supports only its self-test. */
  readonly runtime?: ReadonlyMap<string, Uint8Array>;
  readonly registry?: string;
}

/** Edits that `FakeVendor.publish` applies to one release. */
export interface PublishEdit extends RepositoryEdit {
  /** Edits a tier's manifest before it is signed. */
  readonly manifest?: (manifest: TierManifest, tier: TierId) => TierManifest;
  /** Edits or removes targets of the top-level `targets` role before they are signed. */
  readonly top?: (targets: Map<string, Uint8Array>) => void;
}

/** The catalog is loaded once per process, because it consists of about forty files and every test creates a vendor. */
let sharedCatalog: Catalog | undefined;

const BUILDER = 'https://vendor.example/builders/release';
const SOURCE = 'https://vendor.example/hypersync';

/**
 * An in-memory vendor with keys, a TUF repository, signed plugins and runtime, and licenses. Everything is signed with
 * real keys, so the code under test runs its real verification. Tests make changes through `publish`, `addPlugin` or
 * `repository.files`.
 */
export class FakeVendor {
  readonly repository: FakeRepository;
  readonly signingKey: FakeSigningKey = fakeSigningKey('plugins-1');
  /** The license keys. New licenses are signed with the last one. */
  readonly licenseKeyring: FakeSigningKey[] = [fakeSigningKey('licenses-1', 'ed25519')];
  readonly tiers: readonly TierId[];
  /**
   * The artifacts of the next publication, keyed by mechanism id or `runtime`. Replace entries to upgrade or tamper.
   */
  readonly offered = new Map<string, FakeArtifact>();
  /** Every artifact built so far, by `name@version`. */
  readonly artifacts = new Map<string, FakeArtifact>();
  readonly policy: {
    schemaVersion: 1;
    kind: 'signer-policy';
    keys: SignerPolicy['keys'][number][];
    rules: SignerPolicy['rules'][number][];
  };
  readonly revocations: Revocation[] = [];
  readonly revokedSerials: string[] = [];
  /** Each replaced token and its successor. The next publication seals them, even if one is revoked. */
  readonly successors: [replaced: string, successor: string][] = [];
  /** The paths fetched through `source`, and the packages fetched through `fakeRegistry`. */
  readonly requests: string[] = [];
  release = 0;
  readonly #options: FakeVendorOptions;
  readonly #catalog: Catalog = (sharedCatalog ??= loadCatalog());

  constructor(options: FakeVendorOptions) {
    this.#options = options;
    this.tiers = options.tiers ?? ['core', 'basic', 'pro'];
    this.repository = new FakeRepository(options.now ?? Date.parse('2030-01-01T00:00:00Z'));
    const { id, algorithm, spki } = this.signingKey;
    this.policy = {
      schemaVersion: 1,
      kind: 'signer-policy',
      keys: [{ id, algorithm, spki, revoked: false }],
      rules: [],
    };
  }

  get now(): number {
    return this.repository.now;
  }

  /** The trust anchor that an installer built now would contain, with the newest root. */
  get anchor(): TrustAnchor {
    return this.anchorAt(this.repository.versions['root'] ?? 1);
  }

  anchorAt(rootVersion: number, floor = 0): TrustAnchor {
    const root = this.repository.files.get(`metadata/${rootVersion}.root.json`);
    if (root === undefined) throw new Error(`The fake vendor has no root version ${rootVersion}.`);
    return {
      vendor: 'Example Vendor',
      root: fromUtf8(root),
      registry: this.#options.registry ?? 'http://127.0.0.1:4873',
      floor,
    };
  }

  /** Serves `repository.files`. Like the real client, it truncates an oversized file one byte past the limit. */
  get source(): MetadataSource {
    return {
      fetch: async (path, maxBytes) => {
        this.requests.push(path);
        return this.repository.files.get(path)?.subarray(0, maxBytes + 1) ?? null;
      },
    };
  }

  /** Builds and signs a plugin, and includes it in the next `publish`. */
  async addPlugin(id: string, version: string, edit: Partial<ArtifactRequest> = {}): Promise<FakeArtifact> {
    const text = (this.#options.plugin ?? soloPluginSource)(id, version);
    return this.#offer(
      id,
      { name: `@hypersync/mechanism-${id}`, version, files: pluginFiles(id, version, text) },
      edit,
    );
  }

  async addRuntime(version: string, edit: Partial<ArtifactRequest> = {}): Promise<FakeArtifact> {
    const files = this.#options.runtime ?? runtimeFiles(version, idleRuntimeSource(version));
    return this.#offer('runtime', { name: '@hypersync/runtime', version, files }, edit);
  }

  async #offer(
    id: string,
    what: Pick<ArtifactRequest, 'name' | 'version' | 'files'>,
    edit: Partial<ArtifactRequest>,
  ): Promise<FakeArtifact> {
    const artifact = await makeArtifact({ ...what, key: this.signingKey, builder: BUILDER, source: SOURCE, ...edit });
    this.offered.set(id, artifact);
    this.artifacts.set(`${artifact.entry.name}@${artifact.entry.version}`, artifact);
    if (!this.policy.rules.some((rule) => rule.package === what.name)) {
      const keys = [this.signingKey.id];
      this.policy.rules.push({ package: what.name, mode: 'public-key', keys, builder: BUILDER, source: SOURCE });
    }
    return artifact;
  }

  /** Signs and publishes a new release with the artifacts in `offered`. */
  publish(edit: PublishEdit = {}): void {
    this.release++;
    const top = new Map<string, Uint8Array>([
      ['policy.json', json(this.policy)],
      ['license-keys.json', json(this.licenseKeys())],
      ['revocations.json', json({ schemaVersion: 1, kind: 'revocations', yanked: this.revocations })],
      ['trusted_root.json', json({ mediaType: 'application/vnd.dev.sigstore.trustedroot+json;version=0.1' })],
    ]);
    edit.top?.(top);
    const tiers = new Map<string, ReadonlyMap<string, Uint8Array>>();
    for (const tier of this.tiers) {
      const manifest = this.manifest(tier);
      tiers.set(tier, new Map([[`${tier}/manifest.json`, json(edit.manifest?.(manifest, tier) ?? manifest)]]));
    }
    this.repository.publish({ top, tiers, ...this.#publishSuccessors() }, edit);
  }

  #publishSuccessors(): { successors?: FileDigest } {
    if (this.successors.length === 0) return {};
    const serve = (document: object, shard?: string): FileDigest => {
      const bytes = json({ schemaVersion: 1, ...document });
      const sha512 = sha512Hex(bytes);
      this.repository.files.set(successorPath(sha512, shard), bytes);
      return { size: bytes.length, sha512 };
    };
    const sealed = this.successors.map(([replaced, successor]) => sealSuccessor(replaced, successor));
    const shards = [...Map.groupBy(sealed, shardOf)].map(
      ([shard, entries]) => [shard, serve({ kind: 'successor-shard', entries }, shard)] as const,
    );
    return { successors: serve({ kind: 'successor-index', shards: Object.fromEntries(shards) }) };
  }

  get licenseKey(): FakeSigningKey {
    return this.licenseKeyring.at(-1)!;
  }

  licenseKeys(): unknown {
    const keys = this.licenseKeyring.map(({ id, spki }) => {
      const x = Buffer.from(spki, 'base64').subarray(-32).toString('base64url');
      return { kid: id, kty: 'OKP', crv: 'Ed25519', x };
    });
    return {
      schemaVersion: 1,
      kind: 'license-keys',
      vendor: 'Example Vendor',
      keys,
      revokedSerials: this.revokedSerials,
    };
  }

  /** Returns a tier's manifest for the current release number and the artifacts in `offered`. */
  manifest(tier: TierId): TierManifest {
    const source = this.#catalog.tiers.find((candidate) => candidate.id === tier);
    if (source === undefined) throw new Error(`The catalog has no tier "${tier}".`);
    const runtime = this.offered.get('runtime');
    if (runtime === undefined) throw new Error('The fake vendor has no runtime. Call addRuntime first.');
    const entry: RuntimeEntry = {
      ...runtime.entry,
      entry: 'runtime.mjs',
      interfaceRange: '^1.0.0',
      node: `>=${OLDEST_NODE}`,
    };
    return {
      schemaVersion: 1,
      kind: 'tier-manifest',
      tier,
      title: source.title,
      release: this.release,
      issued: isoSeconds(this.now),
      maxNodes: source.maxNodes,
      support: source.support,
      evidence: source.evidence,
      runtime: entry,
      plugins: this.#pluginsOf(tier),
    };
  }

  #pluginsOf(tier: TierId): readonly PluginEntry[] {
    const entries: PluginEntry[] = [];
    for (const mechanism of this.#catalog.mechanisms) {
      const artifact = this.offered.get(mechanism.id);
      if (artifact === undefined || !tierCovers(tier, mechanism.firstTier)) continue;
      const { id, title, guarantee, weight, firstTier, profile } = mechanism;
      entries.push({
        ...artifact.entry,
        mechanism: { id, title, guarantee, weight, firstTier },
        interfaceVersion: '1.0.0',
        profile,
        config: effectiveConfig(this.#catalog, tier, id),
      });
    }
    return entries.sort((a, b) => (a.mechanism.id < b.mechanism.id ? -1 : 1));
  }

  /** Issues a license. By default, it is valid for one year from the vendor's current time. */
  async license(tier: TierId, terms: Partial<LicenseTerms> = {}): Promise<string> {
    const signer = { kid: this.licenseKey.id, sign: async (message: Uint8Array) => this.licenseKey.sign(message) };
    const whole: LicenseTerms = {
      vendor: 'Example Vendor',
      customer: 'Example Customer',
      serial: 'L-0001',
      tier,
      nodes: 0,
      issuedAt: this.now,
      notBefore: this.now,
      expires: this.now + 365 * 86_400_000,
      graceDays: 14,
      sequence: 1,
      floor: 0,
      ...terms,
    };
    return issueLicense(whole, signer);
  }
}

/** Creates a vendor and publishes its first release. */
export async function createFakeVendor(options: FakeVendorOptions = {}): Promise<FakeVendor> {
  const vendor = new FakeVendor(options);
  const version = options.version ?? '1.0.0';
  await vendor.addRuntime(version);
  for (const id of options.mechanisms ?? ['gossip', 'crdt', 'raft', 'paxos']) await vendor.addPlugin(id, version);
  vendor.publish();
  return vendor;
}

function json(value: unknown): Uint8Array {
  return toUtf8(JSON.stringify(value));
}
