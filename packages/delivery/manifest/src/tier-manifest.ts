import type { Sha512Hex } from '@hypersync/base';
import type { TierId } from './tier.ts';
import { readInstallationDocument } from './read-installation-document.ts';

/** One file in an artifact. `path` is relative and `/`-separated, without the leading `package/`. */
export interface ArtifactFile {
  readonly path: string;
  readonly size: number;
  readonly sha512: Sha512Hex;
}

/** The sizes and digests of an artifact's tarball, unpacked files and signature bundle. */
export interface ArtifactEntry {
  /** The npm package name, such as `@hypersync/mechanism-raft`. */
  readonly name: string;
  /** A semver version. */
  readonly version: string;
  readonly tarball: { readonly size: number; readonly sha512: Sha512Hex };
  readonly files: readonly ArtifactFile[];
  readonly bundle: { readonly size: number; readonly sha512: Sha512Hex };
}

/** The resources that one node needs to run a mechanism. A `maxNodes` of 0 means unlimited. */
export interface ResourceProfile {
  readonly cpuCores: number;
  readonly memoryBytes: number;
  readonly diskBytes: number;
  readonly networkMbps: number;
  readonly latencyMs: number;
  readonly minNodes: number;
  readonly maxNodes: number;
}

/** The properties of a mechanism that are available without loading its plugin. */
export interface MechanismFacts {
  readonly id: string;
  readonly title: string;
  readonly guarantee: 'total-order' | 'register' | 'causal' | 'convergent' | 'approximate';
  readonly weight: 'lightweight' | 'light' | 'moderate' | 'heavy' | 'very-heavy';
  readonly firstTier: TierId;
}

/** A mechanism plugin in a tier manifest. */
export interface PluginEntry extends ArtifactEntry {
  readonly mechanism: MechanismFacts;
  /** The version of the mechanism interface that the plugin was built for. */
  readonly interfaceVersion: string;
  readonly profile: ResourceProfile;
  /** Defaults with the tier's overrides already merged. */
  readonly config: Readonly<Record<string, unknown>>;
}

/** The host runtime in a tier manifest. */
export interface RuntimeEntry extends ArtifactEntry {
  /** The path of the entry file within the package. */
  readonly entry: string;
  /** The semver range of supported mechanism interface versions. */
  readonly interfaceRange: string;
  /** The semver range of supported Node.js versions. */
  readonly node: string;
}

/**
 * The evidence that artifacts of a tier require. It lists only evidence that the installer and host actually verify.
 */
export interface EvidenceDemand {
  readonly bundle: true;
  readonly provenance: boolean;
  readonly license: boolean;
}

/** The signed contents of one tier in one release. */
export interface TierManifest {
  readonly schemaVersion: 1;
  readonly kind: 'tier-manifest';
  readonly tier: TierId;
  readonly title: string;
  /** The release number. It increases by one whenever any tier changes. */
  readonly release: number;
  readonly issued: string;
  /** 0 means unlimited. */
  readonly maxNodes: number;
  readonly support: string;
  readonly evidence: EvidenceDemand;
  readonly runtime: RuntimeEntry;
  /** Sorted by mechanism ID. */
  readonly plugins: readonly PluginEntry[];
}

/**
 * Parses and validates a tier manifest.
 * @throws HS-1003, HS-1008 or HS-1103.
 */
export function parseTierManifest(bytes: Uint8Array, source: string): TierManifest {
  return readInstallationDocument('tier-manifest', bytes, source) as TierManifest;
}
