import { canonicalJson, codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import { decodeValue, INTERFACE_VERSION, type Descriptor } from '@hypersync/interface';
import { interfaceAccepts, type PluginEntry } from '@hypersync/manifest';
import { FEATURES } from '@hypersync/kv-model';
import { releasedPluginFeatureVersion } from '@hypersync/manifest/builds';
import { readDescriptor } from '@hypersync/manifest/descriptor';
import type { Realm } from '@hypersync/sandbox';
import type { VerifiedPlugin } from '@hypersync/store';

/**
 * A verified plugin whose manifest entry, descriptor and files are consistent. Its module has not been evaluated yet.
 */
export interface AdmittedPlugin {
  readonly id: string;
  readonly entry: PluginEntry;
  /** The module's bytes. Exactly these bytes were hashed and will be evaluated. */
  readonly module: Uint8Array;
  readonly descriptor: Descriptor;
  /** The canonical JSON of `descriptor.json`. */
  readonly signedDescriptor: string;
  /** The signatures and other evidence with which the plugin was verified. */
  readonly evidence: VerifiedPlugin['evidence'];
  /** What the plugin's additional bundles have proven, if its generation has an evidence policy. */
  readonly additionalEvidence?: VerifiedPlugin['additionalEvidence'];
  /** Throws HS-1212 if the plugin has been quarantined. It must be called before each evaluation of `module`. */
  readonly assertLoadable?: () => Promise<void>;
}

const MODULE = 'plugin.mjs';
const DESCRIPTOR = 'descriptor.json';
/** The files of a plugin that `admitPlugin` reads. */
export const PLUGIN_FILES = [MODULE, DESCRIPTOR] as const;

/**
 * Runs the checks that need no plugin code.
 *
 * @throws HS-2003 if a file's digest, checked again here at the point of use, differs from the manifest.
 * @throws HS-2004 if the signed manifest or this host does not accept the plugin's interface version.
 * @throws HS-2005 if the descriptor is invalid.
 * @throws HS-2006 if it contradicts the manifest.
 */
export function admitPlugin(verified: VerifiedPlugin, interfaceRange: string): AdmittedPlugin {
  const { entry, evidence, additionalEvidence } = verified;
  const source = `${entry.name} ${entry.version}`;
  const module = hashedFile(verified, MODULE);
  const signed = hashedFile(verified, DESCRIPTOR);
  for (const range of [interfaceRange, hostRange(INTERFACE_VERSION)]) {
    if (!interfaceAccepts(range, entry.interfaceVersion)) {
      throw new HyperSyncError(
        codes.unsupportedInterfaceVersion,
        `Plugin ${source} was built for interface ${entry.interfaceVersion}, but this runtime supports ${range}.`,
        { details: { plugin: entry.name, interfaceVersion: entry.interfaceVersion, range } },
      );
    }
  }
  const { descriptor, canonical } = readDescriptor(signed, `${source}, ${DESCRIPTOR}`);
  checkAgainstManifest(descriptor, entry);
  return {
    id: entry.mechanism.id,
    entry,
    module,
    descriptor,
    signedDescriptor: canonical,
    evidence,
    additionalEvidence,
  };
}

/** The mechanisms whose rules change at feature version 6. A build that predates the change would disagree there. */
const CHANGED_RULES: ReadonlySet<string> = new Set(['pbft', 'proof-of-stake']);

/** Returns the newest feature version at which a plugin can run, or infinity if it has no limit. */
export function pluginFeatureVersion({ id, entry, descriptor }: AdmittedPlugin): number {
  const declared = descriptor.capabilities.maxFeatureVersion ?? releasedPluginFeatureVersion(id, entry);
  return CHANGED_RULES.has(id) ? declared : sandboxedUpTo(declared);
}

/**
 * Returns the newest feature version for a plugin or a sandbox that declares this one. The version that records
 * applications changes nothing for either.
 */
export function sandboxedUpTo(declared: number): number {
  return declared === FEATURES.applicationRecords - 1 ? FEATURES.applicationRecords : declared;
}

/**
 * Checks that the evaluated module exports the signed descriptor.
 *
 * @throws HS-2007 if it does not.
 */
export async function checkModule(plugin: AdmittedPlugin, realm: Realm): Promise<void> {
  const source = `${plugin.entry.name} ${plugin.entry.version}`;
  const reply = await realm.call('descriptor', new Uint8Array());
  let declared: string;
  try {
    declared = canonicalJson(decodeValue(reply));
  } catch (cause) {
    throw new HyperSyncError(
      codes.pluginDescriptorMismatch,
      `Plugin ${source} exports a descriptor that is not plain data.`,
      {
        cause,
      },
    );
  }
  if (declared !== plugin.signedDescriptor) {
    throw new HyperSyncError(
      codes.pluginDescriptorMismatch,
      `Plugin ${source} exports a descriptor that differs from its ${DESCRIPTOR}.`,
    );
  }
}

/**
 * Returns the interface versions that a host of this version supports: the same major version, up to its own minor
 * version.
 */
export function hostRange(version: string): string {
  const [major = '0', minor = '0'] = version.split('.');
  return `>=${major}.0.0 <${major}.${Number(minor) + 1}.0`;
}

function hashedFile({ entry, files }: VerifiedPlugin, path: string): Uint8Array {
  const bytes = files.get(path);
  const listed = entry.files.find((file) => file.path === path);
  if (bytes === undefined || listed === undefined || sha512Hex(bytes) !== listed.sha512) {
    const what =
      bytes === undefined || listed === undefined ? 'is missing' : 'does not match the digest in the signed manifest';
    throw new HyperSyncError(codes.pluginModified, `File ${path} of plugin ${entry.name} ${entry.version} ${what}.`, {
      details: { plugin: entry.name, path },
    });
  }
  return bytes;
}

function checkAgainstManifest(descriptor: Descriptor, entry: PluginEntry): void {
  const pairs = [
    ['id', descriptor.id, entry.mechanism.id],
    ['version', descriptor.version, entry.version],
    ['guarantee', descriptor.guarantee, entry.mechanism.guarantee],
    ['interfaceVersion', descriptor.interfaceVersion, entry.interfaceVersion],
  ] as const;
  for (const [field, declared, signed] of pairs) {
    if (declared !== signed) {
      throw new HyperSyncError(
        codes.descriptorManifestMismatch,
        `Plugin ${entry.name} ${entry.version} has ${field} "${declared}" in ${DESCRIPTOR}, but "${signed}" in the signed manifest.`,
        { details: { plugin: entry.name, field, said: declared, signed } },
      );
    }
  }
}
