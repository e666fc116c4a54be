/**
 * @file Recognizes the builds of releases 0.1.0 to 0.3.0, which declare no capabilities and may still be in an
 * installation or a vendor's tree. A build is recognized by the start of the digest of `prelude.mjs` or `decision.mjs`,
 * which depend on neither the version number nor the vendor, or else by its version number.
 */
import type { Build, RuntimeCapabilities } from './declaration.ts';

const RUNTIMES = [
  { code: 'c40862671e3e55f4', series: '0.1.', featureVersion: 1, hasChannels: false },
  { code: '420dd378dfd2070f', series: '0.2.', featureVersion: 2, hasChannels: false },
  { code: '7a1c63b2e2879b66', series: '0.3.', featureVersion: 3, hasChannels: true },
];

/** The builds of hotstuff, pbft, simple-bft and tendermint, by their newest feature version. */
const BYZANTINE_PLUGINS = [
  {
    code: [
      'f44d3b0d6e9f463b',
      '7dca78e43a0adbb8',
      '0fa479613011195a',
      'cee4b686fc22120a',
      'ecfe7fbf3438ec07',
      'afa1ecc555b33d62',
      '4bfaef457e2836d9',
      '6501713340c6fe77',
    ],
    versions: ['1.0.0', '1.0.1'],
    featureVersion: 2,
  },
  {
    code: ['dba6dacfa4085aba', 'aa0aa2dd8f67977e', '360c0f351b8e8929', '26f2f0f5ae9f9e33'],
    versions: ['1.0.2'],
    featureVersion: 3,
  },
];
const BYZANTINE = ['hotstuff', 'pbft', 'simple-bft', 'tendermint'];

/** Every build of these mechanisms that declares no feature version has the same one. */
const LIMITS: ReadonlyMap<string, number> = new Map([
  ...['crdt', 'geometric-consensus', 'gossip', 'merkle-tree', 'quorum', 'riemannian-barycenter', 'vector-clock'].map(
    (id) => [id, 3] as const,
  ),
  ['proof-of-stake', 4],
]);

const hasFile = ({ files }: Build, digest: string): boolean => files.some(({ sha512 }) => sha512.startsWith(digest));

/** Returns the capabilities of a runtime that declares none. One that matches no release counts as release 0.3.0. */
export function releasedRuntime(build: Build): RuntimeCapabilities {
  const { featureVersion, hasChannels } =
    RUNTIMES.find(({ code }) => hasFile(build, code)) ??
    RUNTIMES.find(({ series }) => build.version.startsWith(series)) ??
    RUNTIMES.at(-1)!;
  return { featureVersion, releaseIndex: hasChannels, updater: hasChannels };
}

/** Returns the newest feature version of a plugin that declares none, or infinity if it has no known limit. */
export function releasedPluginFeatureVersion(mechanism: string, build: Build): number {
  if (!BYZANTINE.includes(mechanism)) return LIMITS.get(mechanism) ?? Infinity;
  const found =
    BYZANTINE_PLUGINS.find(({ code }) => code.some((digest) => hasFile(build, digest))) ??
    BYZANTINE_PLUGINS.find(({ versions }) => versions.includes(build.version));
  return found?.featureVersion ?? Infinity;
}
