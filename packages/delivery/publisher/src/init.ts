import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { codes, HyperSyncError, type Clock } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { UNNAMED_SOURCE } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { makeTreeReadable } from './tree/tree-modes.ts';
import { diskError, writeDurably } from './durable-files.ts';
import { writeGitRules } from './gitignore.ts';
import { checkTokenSupport } from './keys/token-keys.ts';
import {
  algorithmOf,
  checkPassphrase,
  hasKeyList,
  type KeyRole,
  KEY_ROLES,
  makeKey,
  openKeyring,
  readKeys,
  shapeOf,
  writeKeys,
  type KeyRecord,
} from './keyring.ts';
import { LEDGER_PATH, ledgerFile } from './licenses/records.ts';
import { rootDocument, signDocument } from './tree/tuf-author.ts';
import {
  checkNewFacts,
  openWorkspace,
  workspacePaths,
  writeFacts,
  type VendorFacts,
  type Workspace,
} from './workspace.ts';

/** The options of {@link initWorkspace}. */
export interface InitOptions
  extends Partial<Pick<VendorFacts, 'builder' | 'source'>>, Pick<VendorFacts, 'vendor' | 'registry'> {
  readonly directory: string;
  readonly passphrase: Secret;
  readonly clock: Clock;
  /** The URI of a PKCS#11 token in which to generate keys. */
  readonly token?: string | undefined;
  /** The roles whose keys are generated in the token. Defaults to all but the ML-DSA roles. */
  readonly tokenRoles?: readonly KeyRole[] | undefined;
}

/**
 * Creates a vendor workspace with keys for every role and the first TUF root. An interrupted run can be repeated:
 * `vendor.json` is written last, and existing keys and roots are kept.
 * @throws HS-1702 if the directory is already a workspace.
 */
export async function initWorkspace(options: InitOptions): Promise<Workspace> {
  const directory = resolve(options.directory);
  if (pathExists(join(directory, 'vendor.json')))
    throw new HyperSyncError(codes.workspaceExists, `${directory} is already a workspace.`);
  checkPassphrase(options.passphrase);
  const tokenRoles = rolesInToken(options);
  const builder = options.builder ?? `${options.registry}/builders/hyper-publish`;
  const source = options.source ?? UNNAMED_SOURCE;
  const facts = { vendor: options.vendor, registry: options.registry, builder, source };
  checkNewFacts(facts);
  const paths = workspacePaths(directory);
  try {
    mkdirSync(paths.keys, { recursive: true, mode: 0o700 });
  } catch (cause) {
    throw diskError(paths.keys, cause);
  }
  writeGitRules(directory);
  const rootPath = join(paths.tree, 'tuf', 'metadata', '1.root.json');
  const hasRoot = pathExists(rootPath);
  // If a root exists, so did its keys. A missing key list must fail with HS-1705 instead of creating new keys.
  const keys = hasRoot || hasKeyList({ paths }) ? readKeys({ paths }) : makeKeys(paths, options, tokenRoles);
  if (!hasRoot) {
    const signers = openKeyring({ paths }, options.passphrase, keys).signersOf('root');
    if (!pathExists(join(paths.tree, LEDGER_PATH)))
      writeDurably(join(paths.tree, LEDGER_PATH), ledgerFile({ licenses: [] }).bytes);
    writeDurably(rootPath, await signDocument(rootDocument(1, keys, options.clock.now()), signers));
  }
  makeTreeReadable(paths.tree);
  writeFacts(directory, facts);
  return openWorkspace({ directory, clock: options.clock });
}

function rolesInToken({ token, tokenRoles }: InitOptions): readonly KeyRole[] {
  if (token === undefined) {
    if (tokenRoles !== undefined) throw new HyperSyncError(codes.invalidUsage, '--token-roles needs --token.');
    return [];
  }
  const roles = tokenRoles ?? KEY_ROLES.filter((role) => algorithmOf(role) !== 'ml-dsa-87');
  checkTokenSupport(
    token,
    roles.map((role) => ({ role, algorithm: algorithmOf(role) })),
  );
  return roles;
}

function makeKeys(
  paths: Workspace['paths'],
  { passphrase, clock, token }: InitOptions,
  tokenRoles: readonly KeyRole[],
): readonly KeyRecord[] {
  const keys: KeyRecord[] = [];
  for (const role of KEY_ROLES) {
    for (let i = 0; i < shapeOf(role).keys; i++)
      keys.push(
        makeKey({ paths }, role, keys, {
          passphrase,
          now: clock.now(),
          token: tokenRoles.includes(role) ? token : undefined,
        }),
      );
  }
  writeKeys({ paths }, keys);
  return keys;
}
