import {
  canonicalJson,
  codes,
  HyperSyncError,
  LIMITS,
  parseJson,
  sha512Hex,
  type JsonObject,
  type JsonValue,
} from '@hypersync/base';
import { decodeValue, INTERFACE_VERSION, OP_KINDS, type Descriptor, type Guarantee } from '@hypersync/interface';
import { interfaceAccepts, type PluginEntry } from '@hypersync/manifest';
import type { VerifiedPlugin } from '@hypersync/store';
import type { Realm } from '../sandbox/plugin-worker.ts';

/** A verified plugin whose papers agree with each other. Its module has not been evaluated yet. */
export interface AdmittedPlugin {
  readonly id: string;
  readonly entry: PluginEntry;
  /** The bytes that were hashed, and that are evaluated. */
  readonly module: Uint8Array;
  readonly descriptor: Descriptor;
  /** Canonical text of `descriptor.json`. */
  readonly signedDescriptor: string;
  /** Which keys vouched for it, and how. */
  readonly evidence: VerifiedPlugin['evidence'];
}

const MODULE = 'plugin.mjs';
const DESCRIPTOR = 'descriptor.json';

/**
 * What can be checked without running anything: the digests once more at the place of use (HS-2003), the interface version
 * against what the signed manifest and this host accept (HS-2004), the descriptor (HS-2005) against the manifest (HS-2006).
 */
export function admitPlugin(verified: VerifiedPlugin, interfaceRange: string): AdmittedPlugin {
  const { entry, evidence } = verified;
  const source = `${entry.name} ${entry.version}`;
  const module = hashedFile(verified, MODULE);
  const signed = hashedFile(verified, DESCRIPTOR);
  for (const range of [interfaceRange, hostRange(INTERFACE_VERSION)]) {
    if (!interfaceAccepts(range, entry.interfaceVersion)) {
      throw new HyperSyncError(
        codes.unsupportedInterfaceVersion,
        `${source} was built for interface ${entry.interfaceVersion}; this runtime drives ${range}.`,
        { details: { plugin: entry.name, interfaceVersion: entry.interfaceVersion, range } },
      );
    }
  }
  const { descriptor, canonical } = readDescriptor(signed, `${source}, ${DESCRIPTOR}`);
  checkAgainstManifest(descriptor, entry);
  return { id: entry.mechanism.id, entry, module, descriptor, signedDescriptor: canonical, evidence };
}

/** Throws HS-2007 unless the evaluated module exports the descriptor that was signed. */
export async function checkModule(plugin: AdmittedPlugin, realm: Realm): Promise<void> {
  const source = `${plugin.entry.name} ${plugin.entry.version}`;
  const reply = await realm.call('descriptor', new Uint8Array());
  let said: string;
  try {
    said = canonicalJson(decodeValue(reply));
  } catch (cause) {
    throw new HyperSyncError(codes.pluginDescriptorMismatch, `${source}: the module's descriptor is no plain data.`, {
      cause,
    });
  }
  if (said !== plugin.signedDescriptor) {
    throw new HyperSyncError(
      codes.pluginDescriptorMismatch,
      `${source}: the module states another descriptor than ${DESCRIPTOR}.`,
    );
  }
}

/** The same major, and minors up to the host's own (`INTERFACE_VERSION`). */
export function hostRange(version: string): string {
  const [major = '0', minor = '0'] = version.split('.');
  return `>=${major}.0.0 <${major}.${Number(minor) + 1}.0`;
}

function hashedFile({ entry, files }: VerifiedPlugin, path: string): Uint8Array {
  const bytes = files.get(path);
  const listed = entry.files.find((file) => file.path === path);
  if (bytes === undefined || listed === undefined || sha512Hex(bytes) !== listed.sha512) {
    const what = bytes === undefined || listed === undefined ? 'is missing' : 'has other bytes than the manifest signs';
    throw new HyperSyncError(codes.pluginModified, `${entry.name} ${entry.version}: ${path} ${what}.`, {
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
  for (const [field, said, signed] of pairs) {
    if (said !== signed) {
      throw new HyperSyncError(
        codes.descriptorManifestMismatch,
        `${entry.name} ${entry.version}: ${DESCRIPTOR} says ${field} ${said}, the signed manifest ${signed}.`,
        { details: { plugin: entry.name, field, said, signed } },
      );
    }
  }
}

const DEPTH = 8;

/** A descriptor as signed: its meaning, and the one text that equal descriptors have in common. */
export interface SignedDescriptor {
  readonly descriptor: Descriptor;
  readonly canonical: string;
}

/** Reads `descriptor.json`. Throws HS-2005. */
export function readDescriptor(bytes: Uint8Array, source: string): SignedDescriptor {
  let value: JsonValue;
  try {
    value = parseJson(bytes, { maxBytes: LIMITS.configBytes, maxDepth: DEPTH, source });
  } catch (cause) {
    throw new HyperSyncError(codes.invalidDescriptor, (cause as Error).message, { cause });
  }
  return { descriptor: asDescriptor(value, source), canonical: canonicalJson(value) };
}

/** Checks everything that a driver relies on. Throws HS-2005, which names the field. */
export function asDescriptor(value: JsonValue, source: string): Descriptor {
  const refuse = (field: string): never => {
    throw new HyperSyncError(
      codes.invalidDescriptor,
      `${source}: ${field} is missing or not what the interface allows.`,
    );
  };
  if (!isObject(value)) return refuse('the descriptor');
  for (const field of ['id', 'version', 'interfaceVersion', 'finality']) {
    if (typeof value[field] !== 'string' || value[field] === '') refuse(field);
  }
  const guarantee = value['guarantee'];
  if (typeof guarantee !== 'string' || !Object.hasOwn(OP_KINDS, guarantee)) return refuse('guarantee');
  const kinds: readonly string[] = OP_KINDS[guarantee as Guarantee];
  if (!isListOf(value['operations'], kinds)) refuse('operations');
  if (!isListOf(value['reads'], ['linearizable', 'lease', 'sequential', 'causal', 'eventual'])) refuse('reads');
  if (!isOneOf(value['timing'], ['asynchronous', 'partially-synchronous', 'synchronous-slots'])) refuse('timing');
  if (!isOneOf(value['authentication'], ['channel', 'signed'])) refuse('authentication');
  const { faults, capabilities } = value;
  if (!isObject(faults) || !Number.isSafeInteger(faults['minNodes'])) refuse('faults');
  if (!isObject(capabilities) || !isOneOf(capabilities['snapshot'], ['none', 'log', 'state'])) refuse('capabilities');
  return value as unknown as Descriptor;
}

function isObject(value: JsonValue | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isOneOf(value: JsonValue | undefined, allowed: readonly string[]): boolean {
  return typeof value === 'string' && allowed.includes(value);
}

function isListOf(value: JsonValue | undefined, allowed: readonly string[]): boolean {
  return Array.isArray(value) && value.length > 0 && value.every((item) => allowed.includes(item as string));
}
