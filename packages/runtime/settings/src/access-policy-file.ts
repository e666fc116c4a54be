/** @file The access policy file. It is a separate entry point, so that only a node with one loads its validator. */
import { toUtf8, type HyperSyncError } from '@hypersync/base';
import { ACCESS_VALIDATORS } from './generated/access-validators.mjs';
import { LayeredSettings } from './layered-settings.ts';
import type { SettingPath } from './sources.ts';

export { nearestOf } from '@hypersync/document-parser';

/** The times at which a rule applies, as written in the policy file. */
export interface TimeWindowEntry {
  readonly days?: readonly string[];
  readonly from?: string;
  readonly to?: string;
  readonly zone: string;
  readonly not_before?: string;
  readonly not_after?: string;
}

/** One rule, as written in the policy file. */
export interface RuleEntry {
  readonly name: string;
  readonly effect: 'allow' | 'deny';
  readonly actions: readonly string[];
  readonly roles?: readonly string[];
  readonly principals?: readonly string[];
  readonly tenants?: readonly string[];
  readonly prefixes?: readonly string[];
  readonly owners?: readonly string[];
  readonly purposes?: readonly string[];
  readonly networks?: readonly string[];
  readonly except_networks?: readonly string[];
  readonly time?: TimeWindowEntry;
}

/** A policy that matches the schema, with its defaults applied. */
export interface AccessPolicyDocument {
  readonly unlisted: 'credential-role' | 'deny';
  readonly roles: Readonly<Record<string, { readonly inherits?: readonly string[] }>>;
  readonly principals: Readonly<Record<string, { readonly tenant?: string; readonly roles?: readonly string[] }>>;
  readonly rules: readonly RuleEntry[];
}

/** A parsed policy, which can locate its values in the file. */
export interface AccessPolicyFile {
  readonly document: AccessPolicyDocument;
  /** Whether the file has a key, as opposed to leaving it to its default. */
  isGiven(path: SettingPath): boolean;
  /** Returns the file, line and column of a value. */
  originOf(path: SettingPath): string;
  /** Creates HS-1007 for a value, with its file, line and column. */
  errorAt(path: SettingPath, message: string, fix: string): HyperSyncError;
}

/**
 * Parses a policy and checks it against its schema.
 * @throws HS-1104 or HS-1008 for malformed or oversized YAML, and HS-1007 for an invalid value.
 */
export function parseAccessPolicyFile(text: string, source: string): AccessPolicyFile {
  const file = { path: source, bytes: toUtf8(text) };
  const layers = new LayeredSettings({ file, environment: {}, flags: {}, cwd: '/' }, []);
  return {
    document: layers.validated(ACCESS_VALIDATORS['access-policy'], () => null) as AccessPolicyDocument,
    isGiven: (path) => layers.isGiven(path),
    originOf: (path) => layers.originOf(path),
    errorAt: (path, message, fix) => layers.errorAt(path, { message, fix }),
  };
}
