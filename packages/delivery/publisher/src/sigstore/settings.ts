import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { codes, errorFrom, HyperSyncError, LIMITS, parseJson, readUserFile, sha256Hex, toUtf8 } from '@hypersync/base';
import { parseAddress, parseCertificates } from '@hypersync/registry-client';
import { parseSigstoreRoot, type SigstoreRoot } from '@hypersync/trust';
import { readBounded, writeDurably } from '../durable-files.ts';

/** The settings of keyless signing. Hosts accept only certificates with this issuer and identity. */
export interface KeylessSettings {
  readonly fulcioUrl: string;
  readonly issuer: string;
  /** A final `*` after `@refs/` stands for the rest of a Git ref. */
  readonly identity: string;
  readonly tokenFile: string | null;
}

/** The Sigstore services of a workspace. A service that is null is never contacted; there are no default URLs. */
export interface SigstoreSettings {
  readonly timestampUrl: string | null;
  readonly rekorUrl: string | null;
  readonly keyless: KeylessSettings | null;
  /** A file with additional CA certificates for the TLS connections to the services. */
  readonly caFile: string | null;
}

/** The validated Sigstore settings of a workspace, with their trusted root. */
export interface SigstoreConfiguration {
  readonly settings: SigstoreSettings;
  /** The trusted root as it is published. */
  readonly trustedRoot: Uint8Array;
  readonly root: SigstoreRoot;
}

const FILE = 'sigstore.json';
const MAX_TEXT_LENGTH = 500;

const invalid = (message: string): HyperSyncError => new HyperSyncError(codes.invalidSigstoreSettings, message);

/**
 * Reads a workspace's Sigstore configuration, or returns null if it has none.
 * @throws HS-1760 if it is damaged.
 */
export function readSigstore(directory: string): SigstoreConfiguration | null {
  const source = join(directory, FILE);
  const maxBytes = 2 * LIMITS.trustedRootBytes;
  const bytes = readBounded(source, maxBytes);
  if (bytes === null) return null;
  try {
    const stored = parseJson(bytes, { maxBytes, maxDepth: LIMITS.manifestDepth, source }) as unknown;
    const { settings, trustedRoot } = stored as { settings: SigstoreSettings; trustedRoot: unknown };
    return checkConfiguration(settings, toUtf8(JSON.stringify(trustedRoot)));
  } catch (thrown) {
    throw invalid(`${source} is damaged: ${errorFrom(thrown).message}`);
  }
}

/**
 * Replaces a workspace's Sigstore configuration. It takes effect with the next publication.
 * @throws HS-1760 if the settings are invalid or the trusted root does not cover them.
 */
export function writeSigstore(
  directory: string,
  settings: SigstoreSettings,
  trustedRoot: unknown,
): SigstoreConfiguration {
  const configuration = checkConfiguration(settings, toUtf8(JSON.stringify(trustedRoot)));
  const identity = settings.keyless?.identity ?? '';
  if (identity.includes('*') && !/^[^*]+@refs\/[^*]*\*$/.test(identity))
    throw invalid('--identity can have a * only at the end of a Git ref, as in WORKFLOW@refs/tags/*.');
  if (settings.rekorUrl !== null && isRekorV2(settings.rekorUrl, trustedRoot as LogList))
    throw new HyperSyncError(
      codes.invalidSigstoreSettings,
      '--rekor-url names a Rekor v2 log, which has no DSSE entries.',
      {
        hint: 'Name a Rekor v1 log, or leave out --rekor-url and use --timestamp-url alone.',
      },
    );
  readCertificates(settings);
  const stored = { schemaVersion: 1, kind: 'sigstore', settings, trustedRoot };
  writeDurably(join(directory, FILE), toUtf8(`${JSON.stringify(stored, null, 2)}\n`));
  return configuration;
}

/** The transparency logs of a valid trusted root. */
interface LogList {
  readonly tlogs?: readonly {
    readonly baseUrl?: string;
    readonly publicKey?: { readonly rawBytes?: string };
    readonly logId?: { readonly keyId?: string };
    readonly checkpointKeyId?: { readonly keyId?: string };
  }[];
}

/**
 * Tells from the trusted root whether a log is Rekor v2. The ID of a v1 log is the digest of its key, and that of a v2
 * log is its checkpoint key ID (CLIENTS.md of sigstore/rekor-tiles). A URL that no entry names may be any of the logs.
 */
function isRekorV2(url: string, { tlogs = [] }: LogList): boolean {
  const named = tlogs.filter(({ baseUrl = '' }) => URL.parse(baseUrl)?.origin === new URL(url).origin);
  const logs = named.length > 0 ? named : tlogs;
  const hex = (base64 = ''): string => Buffer.from(base64, 'base64').toString('hex');
  return logs.every(({ publicKey, logId, checkpointKeyId }) => {
    const digest = sha256Hex(Buffer.from(publicKey?.rawBytes ?? '', 'base64'));
    return hex(logId?.keyId) !== digest || hex(checkpointKeyId?.keyId) === digest;
  });
}

/** Deletes a workspace's Sigstore configuration. */
export function removeSigstore(directory: string): void {
  rmSync(join(directory, FILE), { force: true });
}

/** Reads the additional CA certificates as PEM. */
export function readCertificates({ caFile }: SigstoreSettings): string | undefined {
  return caFile === null ? undefined : parseCertificates(readUserFile(caFile, LIMITS.certificateBundleBytes), caFile);
}

function checkConfiguration(settings: SigstoreSettings, trustedRoot: Uint8Array): SigstoreConfiguration {
  const { timestampUrl, rekorUrl, keyless } = settings;
  if (timestampUrl === null && rekorUrl === null) throw invalid('Give --timestamp-url, --rekor-url or both.');
  const root = asSettingsError('--trusted-root', () => parseSigstoreRoot(trustedRoot, 'The file'));
  const services = [
    ['--timestamp-url', timestampUrl, 'timestampAuthorities'],
    ['--rekor-url', rekorUrl, 'tlogs'],
    ['--fulcio-url', keyless === null ? null : keyless.fulcioUrl, 'certificateAuthorities'],
  ] as const;
  for (const [flag, url, list] of services) {
    if (url === null) continue;
    // An empty URL must not get past this check, because the library would replace it with a public service.
    asSettingsError(flag, () => parseAddress(url));
    if (root[list].length === 0) throw invalid(`${flag} is given, but the trusted root lists no ${list}.`);
  }
  for (const name of ['issuer', 'identity'] as const) {
    const text: unknown = keyless?.[name];
    if (keyless === null || (typeof text === 'string' && /^[!-~]+$/.test(text) && text.length <= MAX_TEXT_LENGTH))
      continue;
    throw invalid(`--${name} must be 1 to ${MAX_TEXT_LENGTH} printable ASCII characters without spaces.`);
  }
  return { settings, trustedRoot, root };
}

function asSettingsError<T>(flag: string, step: () => T): T {
  try {
    return step();
  } catch (thrown) {
    throw invalid(`${flag}: ${errorFrom(thrown).message.replace('The registry URL', 'The URL')}`);
  }
}
