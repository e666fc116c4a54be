import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { asOwnerOf, refuseForeignLinks } from '@hypersync/base/foreign-folder';
import { isSystemCallError } from '@hypersync/base/system-error';
import { verifyAudit, verifyAuditExport, type AuditSummary, type VerifyOptions } from '@hypersync/host';
import { uncheckedOffer } from '../../configuration.ts';
import { absolute, usageError, type Context } from '../../context.ts';
import { ownNode } from '../../remote/endpoints.ts';
import { locateData } from '../data-directory/locate.ts';

export interface DataDirFlags {
  readonly config?: string;
}

/** Returns the given path, or else the data directory of the node configured on this host. */
export function resolveDataDir(context: Context, flags: DataDirFlags, folder: string | undefined): string {
  if (folder !== undefined) {
    const path = absolute(context.environment, folder);
    refuseForeignLinks(path);
    return path;
  }
  const file = flags.config === undefined ? {} : { config: flags.config };
  if (ownNode(context, file) !== null) return locateData(context, file, uncheckedOffer(context)).dataDir;
  throw usageError('No node was specified. Pass its data directory, or its configuration file with --config.');
}

/** Does some work on an audit log with the rights of the user who owns its data directory. */
export const asNodeUser = <T>(log: string, work: () => T | Promise<T>): Promise<T> => asOwnerOf(dirname(log), work);

/** Where a command reads audit entries. `file` is present if that is an export, which is then in `directory`. */
export interface AuditSource {
  readonly directory: string;
  readonly file?: string;
}

/** Returns the audit log of a node, or the export at the given path if that is not a directory. */
export function resolveSource(context: Context, flags: AuditFlags, given: string | undefined): AuditSource {
  const path = resolveDataDir(context, flags, given);
  if (given !== undefined && !isDirectory(path)) return { directory: dirname(path), file: path };
  if (flags.filtered === true) throw usageError("--filtered is only for an export. A node's log must be complete.");
  return { directory: `${path}/audit` };
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch (thrown) {
    if (!isSystemCallError(thrown)) throw thrown;
    // Reading the path as a file reports why it is out of reach.
    return false;
  }
}

/** Verifies the hash chain of a node's log or of an export. */
export function verifySource(
  { directory, file }: AuditSource,
  { filtered }: AuditFlags,
  options: VerifyOptions,
): Promise<AuditSummary> {
  if (file !== undefined) return verifyAuditExport(file, { ...options, isFiltered: filtered === true });
  return asNodeUser(directory, () => verifyAudit(directory, options));
}

export interface AuditFlags extends DataDirFlags {
  readonly head?: string;
  readonly checkpoints?: string;
  readonly publicKey?: readonly string[];
  readonly archived?: boolean;
  readonly filtered?: boolean;
  readonly key?: string;
  readonly out?: string;
  readonly event?: readonly string[];
  readonly by?: string;
  readonly prefix?: string;
  readonly since?: string;
  readonly until?: string;
  readonly after?: string;
  readonly limit?: string;
  readonly name?: string;
  readonly reason?: string;
}

/** Returns the value of a flag, or throws a usage error if the flag was not given. */
export function required<T>(value: T | undefined, flag: string): T {
  if (value === undefined) throw usageError(`${flag} is required.`);
  return value;
}
