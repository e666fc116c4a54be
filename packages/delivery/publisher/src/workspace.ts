import { join, resolve } from 'node:path';
import {
  canonicalJsonBytes,
  codes,
  HyperSyncError,
  LIMITS,
  parseJson,
  type Clock,
  type JsonValue,
} from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { readBounded, writeDurably } from './durable-files.ts';

/** The vendor's identity and provenance settings, stored in the workspace's `vendor.json`. */
export interface VendorFacts {
  readonly vendor: string;
  /** The registry's public URL, without a trailing slash. It is compiled into installers. */
  readonly registry: string;
  /** The SLSA `builder.id` in every package's provenance, which also records `source`. */
  readonly builder: string;
  readonly source: string;
}

/** A progress report: the name of a step, and what it is working on. */
export type ProgressEvent = { readonly step: string; readonly detail: string };

/** A vendor's working directory, which contains its settings, keys, builds, registry tree and licenses. */
export interface Workspace extends VendorFacts {
  readonly directory: string;
  readonly clock: Clock;
  readonly onProgress: (event: ProgressEvent) => void;
  /** Called when a command has published a change, or has found that the tree already has it. */
  readonly onPublished?: (() => void) | undefined;
  /** The variables that hold the credentials of the tree's bucket. Defaults to those of the process. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** The command that the log of changes names. */
  readonly command?: string | undefined;
  readonly paths: {
    readonly keys: string;
    readonly builds: string;
    /** The registry tree, which `hyper-registry serve` serves. After a move to a bucket, it is the working copy. */
    readonly tree: string;
    readonly licenses: string;
  };
}

const FILE = 'vendor.json';
const MAX_FACT_LENGTH = 200;

/** Returns the absolute paths of a workspace's folders. */
export function workspacePaths(directory: string): Workspace['paths'] {
  const root = resolve(directory);
  return {
    keys: join(root, 'keys'),
    builds: join(root, 'builds'),
    tree: join(root, 'tree'),
    licenses: join(root, 'licenses'),
  };
}

/**
 * Opens an existing workspace.
 * @throws HS-1701 if the directory has no valid `vendor.json`.
 */
export function openWorkspace(options: {
  directory: string;
  clock: Clock;
  onProgress?: (event: ProgressEvent) => void;
  env?: Workspace['env'];
}): Workspace {
  const directory = resolve(options.directory);
  const facts = readFacts(directory);
  if (facts === null) throw new HyperSyncError(codes.notAWorkspace, `${directory} has no ${FILE}.`);
  const onProgress = options.onProgress ?? (() => {});
  const env = options.env === undefined ? {} : { env: options.env };
  return { ...facts, ...env, directory, clock: options.clock, onProgress, paths: workspacePaths(directory) };
}

/**
 * Reads `vendor.json`, or returns null if it does not exist.
 * @throws HS-1701 if it is invalid.
 */
export function readFacts(directory: string): VendorFacts | null {
  const path = join(directory, FILE);
  const bytes = readBounded(path, LIMITS.configBytes);
  if (bytes === null) return null;
  let value: JsonValue;
  try {
    value = parseJson(bytes, { maxBytes: LIMITS.configBytes, maxDepth: 4, source: path });
  } catch (cause) {
    throw new HyperSyncError(codes.notAWorkspace, `${path} is damaged.`, { cause });
  }
  return checkFacts(value, path);
}

/**
 * Checks the settings of a new workspace. They are published, so their URLs must not contain credentials.
 * @throws HS-1701.
 */
export function checkNewFacts(facts: VendorFacts): void {
  for (const name of ['registry', 'builder', 'source'] as const) {
    const url = URL.parse(facts[name]);
    // The user name of an SSH URL is not a secret, but that of an HTTP URL is often a token.
    if (url === null || (url.password === '' && (url.username === '' || url.protocol.endsWith('ssh:')))) continue;
    throw new HyperSyncError(
      codes.notAWorkspace,
      `The URL of --${name} contains credentials, and it would be published.`,
      {
        hint: `Remove the user name and password from --${name}.`,
      },
    );
  }
  checkFacts(facts, 'the options');
}

/** Validates the vendor's settings and writes them to `vendor.json`. */
export function writeFacts(directory: string, facts: VendorFacts): void {
  const { vendor, registry, builder, source } = checkFacts(facts, 'the options');
  const body = { schemaVersion: 1, kind: 'vendor', vendor, registry, builder, source };
  writeDurably(join(directory, FILE), canonicalJsonBytes(body));
}

function checkFacts(value: unknown, source: string): VendorFacts {
  const text = (name: keyof VendorFacts): string => {
    const fact = isObject(value) ? value[name] : undefined;
    if (typeof fact === 'string' && fact.length > 0 && fact.length <= MAX_FACT_LENGTH) return fact;
    throw new HyperSyncError(
      codes.notAWorkspace,
      `${source}: ${name} must be a string of 1 to ${MAX_FACT_LENGTH} characters.`,
    );
  };
  const facts = {
    vendor: text('vendor'),
    registry: text('registry'),
    builder: text('builder'),
    source: text('source'),
  };
  const { registry } = facts;
  const url = URL.parse(registry);
  if (url === null || !/^https?:$/.test(url.protocol) || /[?#]|\/$/.test(registry) || url.username !== '') {
    throw new HyperSyncError(
      codes.notAWorkspace,
      `${source}: registry must be a URL such as https://registry.example/hypersync.`,
    );
  }
  return facts;
}
