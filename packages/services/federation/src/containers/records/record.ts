/**
 * @file The deployment record: the stored description of a container that an environment should run.
 *
 * A record is a JSON object with `format` (1), `version`, and either `container` or, if the agent has a federation
 * secret, `sealed`. The field `sealed` is the container encrypted with AES-256-GCM: the nonce, the tag and the
 * ciphertext in base64. The environment, the container's name and the version are authenticated with it. A record of
 * releases 0.4.0 and 0.5.0 may have its full list of mounts in the field `mounts`, encrypted if the container is.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import type { Seals } from '../../protocol/signing.ts';
import { parseImageReference } from '../engine/image-reference.ts';
import {
  checkBoolean,
  checkName,
  checkText,
  listOf,
  objectOf,
  oneOf,
  orNull,
  wholeNumber,
  type Check,
} from '../spec/checks.ts';
import { checkPortableMounts } from '../spec/portable-mounts.ts';
import { checkPortableSpec } from '../spec/portable.ts';
import type { ContainerSpec, Mount } from '../spec/spec.ts';

/** What another host needs in order to start a container. */
export interface RecordedContainer {
  readonly image: string;
  readonly imageId: string;
  /** The image's reference with its digest, if it came from a registry. */
  readonly pinnedImage: string | null;
  readonly mayPull: boolean;
  readonly spec: ContainerSpec;
  /** The names of the settings that the container needs, but that only the operator of each host can give it. */
  readonly requires: readonly string[];
  readonly isAdopted: boolean;
  /** The ID of the container on the engine of the leader that wrote the record. */
  readonly id: string;
  /** Whether the container had exited on that engine, or an operator had stopped it. */
  readonly isStopped: boolean;
}

/** One version of what an environment should run under a container name. */
export interface DeploymentRecord {
  readonly version: number;
  /** Null if the container was removed from the environment. */
  readonly container: RecordedContainer | null;
}

/**
 * A record as it was read from the deployment store. It needs rewriting if, for example, an older secret encrypts it.
 */
export type StoredRecord =
  | (DeploymentRecord & { readonly isUsable: true; readonly needsRewrite: boolean })
  | { readonly isUsable: false; readonly version: number; readonly problem: string };

/** What a record is bound to, and the federation secrets that encrypt it. */
export interface RecordContext {
  readonly environment: string;
  readonly name: string;
  readonly seals: Seals | undefined;
}

interface Envelope {
  readonly version: number;
  readonly container?: unknown;
  readonly sealed?: unknown;
  readonly mounts?: unknown;
}

const FORMAT = 1;
const KEY_PURPOSE = 'deployment records';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** Leaves room for the versions that follow. */
const MAX_VERSION = 2 ** 52;

const checkImage: Check = (value, path) => {
  checkText(value, path);
  parseImageReference(String(value));
};

const CONTAINER_FIELDS: Readonly<Record<keyof RecordedContainer, Check>> = {
  image: checkImage,
  imageId: checkText,
  pinnedImage: orNull(checkImage),
  mayPull: checkBoolean,
  spec: checkPortableSpec,
  requires: listOf(checkName),
  isAdopted: checkBoolean,
  id: checkText,
  isStopped: checkBoolean,
};
const checkContainer = orNull(objectOf(CONTAINER_FIELDS, Object.keys(CONTAINER_FIELDS)));

/** Returns the text to store. The container is encrypted with the first federation secret, if there is one. */
export function encodeRecord({ version, container }: DeploymentRecord, context: RecordContext): string {
  const key = context.seals?.deriveKeys(KEY_PURPOSE)[0];
  if (key === undefined) return JSON.stringify({ format: FORMAT, version, container });
  return JSON.stringify({ format: FORMAT, version, sealed: encrypt(container, key, associatedData(context, version)) });
}

/**
 * Decrypts and validates a record. If even its version is unreadable, the version is 0, so that any container is newer.
 */
export function decodeRecord(text: string, context: RecordContext): StoredRecord {
  let version = 0;
  try {
    if (Buffer.byteLength(text) > LIMITS.deploymentRecordBytes)
      throw unusable(`It exceeds ${LIMITS.deploymentRecordBytes} bytes.`);
    const envelope = (parseQuietly(text) ?? {}) as Envelope & { readonly format?: unknown };
    wholeNumber(0, MAX_VERSION)(envelope.version, 'version');
    version = envelope.version;
    oneOf(FORMAT)(envelope.format, 'format');
    const { container, mounts, needsRewrite } = decryptEnvelope(envelope, context);
    return { isUsable: true, version, container: toContainer(container, mounts), needsRewrite };
  } catch (thrown) {
    return { isUsable: false, version, problem: errorFrom(thrown).message };
  }
}

function toContainer(container: unknown, mounts: unknown): RecordedContainer | null {
  checkContainer(container, 'container');
  const recorded = container as RecordedContainer | null;
  if (recorded === null || mounts === undefined) return recorded;
  checkPortableMounts(mounts, 'mounts');
  // The requirement only says that the container's own list of mounts is incomplete.
  const requires = recorded.requires.filter((name) => name !== 'ExtendedMounts');
  return { ...recorded, spec: { ...recorded.spec, mounts: mounts as readonly Mount[] }, requires };
}

function decryptEnvelope(
  { version, container, sealed: encrypted, mounts }: Envelope,
  context: RecordContext,
): { container: unknown; mounts: unknown; needsRewrite: boolean } {
  const keys = context.seals?.deriveKeys(KEY_PURPOSE) ?? [];
  if (typeof encrypted !== 'string') {
    if (keys.length > 0) throw unusable('It is not encrypted, but this agent has a seal.');
    return { container, mounts, needsRewrite: false };
  }
  for (const [index, key] of keys.entries()) {
    const plaintext = decrypt(Buffer.from(encrypted, 'base64'), key, associatedData(context, version));
    if (plaintext === null) continue;
    return {
      container: parseQuietly(plaintext),
      mounts: decryptMounts(mounts, key, encrypted),
      needsRewrite: index > 0,
    };
  }
  throw unusable('No seal of this agent decrypts it.');
}

function decryptMounts(mounts: unknown, key: Buffer, encryptedContainer: string): unknown {
  if (mounts === undefined) return undefined;
  const plaintext =
    typeof mounts === 'string' ? decrypt(Buffer.from(mounts, 'base64'), key, Buffer.from(encryptedContainer)) : null;
  if (plaintext === null) throw unusable('Its mounts were not sealed with it.');
  return parseQuietly(plaintext);
}

function encrypt(value: unknown, key: Buffer, associated: Buffer): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(associated);
  const ciphertext = Buffer.concat([cipher.update(JSON.stringify(value)), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), ciphertext]).toString('base64');
}

function decrypt(data: Buffer, key: Buffer, associated: Buffer): string | null {
  try {
    const decipher = createDecipheriv('aes-256-gcm', key, data.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    decipher.setAAD(associated).setAuthTag(data.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
    return Buffer.concat([decipher.update(data.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()]).toString();
  } catch {
    // The data is truncated or was not encrypted with this key. Node.js gives the latter error no code.
    return null;
  }
}

function associatedData({ environment, name }: RecordContext, version: number): Buffer {
  return Buffer.from(JSON.stringify([FORMAT, environment, name, version]));
}

/** Parses JSON, and drops the parser's message because it may quote a secret. */
function parseQuietly(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw unusable('It is not valid JSON.');
  }
}

function unusable(problem: string): HyperSyncError {
  return new HyperSyncError(codes.deploymentRecordsUnavailable, problem);
}
