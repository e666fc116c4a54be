/**
 * @file Recognizes the builds of releases 0.1.0 to 0.3.0, which declare no capabilities. Every later build does, so
 * this table is complete, and no other module infers anything from a version number or a peer's wording.
 *
 * A package is recognized by the digest of either of two files, whose content depends on neither the version number nor
 * the vendor. The version number is used only if a vendor has changed both files.
 */
import type { Build, RuntimeCapabilities } from './declaration.ts';

/** The first 32 hexadecimal digits of the SHA-512 digests of some files. */
type Fingerprints = readonly string[];

interface Release {
  /** The start of the runtime's version in the sources. */
  readonly runtimeSeries: string;
  /** `prelude.mjs` and `README.md`. */
  readonly runtimeFiles: Fingerprints;
  readonly runtime: RuntimeCapabilities;
  /** The plugins' version in the sources. */
  readonly pluginVersion: string;
  /** `decision.mjs` and `README.md` of the plugins whose messages depend on the feature version. */
  readonly pluginFiles: Readonly<Record<string, Fingerprints>>;
  /**
   * The newest feature version of the plugins in `pluginFiles`. They would quarantine a member that sends messages of a
   * later feature version.
   */
  readonly pluginFeatureVersion: number;
}

const RELEASES: readonly [Release, Release, Release] = [
  {
    runtimeSeries: '0.1.',
    runtimeFiles: ['c40862671e3e55f4d5069b7d54d58924', 'e10739e47e7e78d0b73c90af2f634759'],
    runtime: { featureVersion: 1, releaseIndex: false, updater: false },
    pluginVersion: '1.0.0',
    pluginFiles: {
      hotstuff: ['f44d3b0d6e9f463bec179f03832a35bc', '8b7a8371b8d29e949f32049f32a14394'],
      pbft: ['7dca78e43a0adbb8bcdb913d2a2214e9', '42da6397caded49ff457e1275bd6a959'],
      'simple-bft': ['0fa479613011195abd7482bb2ffb61ab', '9af800b6670fd4b87ae21e5becf52224'],
      tendermint: ['cee4b686fc22120a14f515676bce6892', '7ed560b7c50485298c7ca1979ef7157a'],
    },
    pluginFeatureVersion: 2,
  },
  {
    runtimeSeries: '0.2.',
    runtimeFiles: ['420dd378dfd2070fe6b576accff9b5e0', '95e0fa4fe51dc2088be41426bd32b44a'],
    runtime: { featureVersion: 2, releaseIndex: false, updater: false },
    pluginVersion: '1.0.1',
    pluginFiles: {
      hotstuff: ['ecfe7fbf3438ec0740877ac06a54e90e', 'fce93be08bdac0c4b8637bb6b76dd1e9'],
      pbft: ['afa1ecc555b33d62dfc47de26e5d9b4e', '71ff67707b8bc6b6ed3492df27937671'],
      'simple-bft': ['4bfaef457e2836d90ceb77fc9cadd658', 'f5784add5336ef50529b4f173165b5ef'],
      tendermint: ['6501713340c6fe77f736a75a93c70d3f', 'bb6cf50a276053f3fc32afa665239977'],
    },
    pluginFeatureVersion: 2,
  },
  {
    runtimeSeries: '0.3.',
    runtimeFiles: ['7a1c63b2e2879b665d6c8b50ee81f751', '165b39e6b010dab767773f5033d9bd75'],
    runtime: { featureVersion: 3, releaseIndex: true, updater: true },
    pluginVersion: '1.0.2',
    pluginFiles: {
      hotstuff: ['dba6dacfa4085aba931ae88d5b4d67a7', 'cb9fe6c9dcec3bcc02a5dbad7cef9eac'],
      pbft: ['aa0aa2dd8f67977e6c74912968afca4f', 'c729d78f0e3ceb85eacd1d602a30c26b'],
      'simple-bft': ['360c0f351b8e8929381da55e2aca155a', 'bf1c5cdc713d1bb21bddc639b6631f84'],
      tendermint: ['26f2f0f5ae9f9e339ec7d64f7852b3cb', '3e4efa7b25f1555b35f6676158265aa1'],
    },
    pluginFeatureVersion: 3,
  },
];

const [, RELEASE_0_2, RELEASE_0_3] = RELEASES;

/** The formats of these mechanisms are the same in all three releases, and change at the next feature version. */
const WITHOUT_TOTAL_ORDER = [
  'crdt',
  'geometric-consensus',
  'gossip',
  'merkle-tree',
  'quorum',
  'riemannian-barycenter',
  'vector-clock',
];

/** Proof-of-stake is the same up to this feature version. The next one changes how it counts votes and ends slots. */
const LAST_OF_EARLY_STAKE = 4;

/** A node of release 0.3.0 calls its peers on these topics unasked, and one of release 0.2.0 never does. */
const TOPICS_OF_0_3 = ['upgrades', 'state-digest', 'security settings'];

function hasAny({ files }: Build, fingerprints: Fingerprints): boolean {
  return files.some(({ sha512 }) => fingerprints.some((fingerprint) => sha512.startsWith(fingerprint)));
}

/**
 * Returns the capabilities of a runtime that declares none. A runtime that matches no release is treated as release
 * 0.3.0.
 */
export function releasedRuntime(build: Build): RuntimeCapabilities {
  const release =
    RELEASES.find(({ runtimeFiles }) => hasAny(build, runtimeFiles)) ??
    RELEASES.find(({ runtimeSeries }) => build.version.startsWith(runtimeSeries));
  return (release ?? RELEASE_0_3).runtime;
}

/** Returns the newest feature version of a plugin that declares none, or infinity if it has no known limit. */
export function releasedPluginFeatureVersion(mechanism: string, build: Build): number {
  if (WITHOUT_TOTAL_ORDER.includes(mechanism)) return RELEASE_0_3.pluginFeatureVersion;
  if (mechanism === 'proof-of-stake') return LAST_OF_EARLY_STAKE;
  const candidates = RELEASES.filter(({ pluginFiles }) => Object.hasOwn(pluginFiles, mechanism));
  const release =
    candidates.find(({ pluginFiles }) => hasAny(build, pluginFiles[mechanism]!)) ??
    candidates.find(({ pluginVersion }) => build.version === pluginVersion);
  return release?.pluginFeatureVersion ?? Number.POSITIVE_INFINITY;
}

/** Whether a call on this topic tells the released runtimes apart. */
export function isIdentifyingCall(topic: string): boolean {
  return TOPICS_OF_0_3.includes(topic);
}

/**
 * Returns the newest feature version of a peer that reports its version number but declares no capabilities. Such a
 * peer runs release 0.2.0 or 0.3.0, because 0.1.0 sends no reports. Until the peer makes an identifying call, only its
 * version number tells the two apart.
 */
export function releasedPeerFeatureVersion(version: string, hasMadeIdentifyingCall: boolean): number {
  const isLast = hasMadeIdentifyingCall || version.startsWith(RELEASE_0_3.runtimeSeries);
  return (isLast ? RELEASE_0_3 : RELEASE_0_2).runtime.featureVersion;
}

/**
 * Whether an answer is a released node's refusal of an epoch whose feature version the node does not know. Released
 * nodes send no error code, so this function has to match the text.
 */
export function isReleasedFeatureRefusal(answer: string): boolean {
  return /describes no epoch|but this runtime supports only up to/.test(answer);
}
