/** @file What a served node tells and accepts about its security settings. */
import type { NodeId } from '@hypersync/interface';
import type { AuditRequirements, SecuritySettings } from '../epoch/security-settings.ts';

/** Who decides the settings: the epoch record, or the configuration of each member. */
export type SettingsSource = 'cluster' | 'files';

/** The settings on which all members must agree. */
export const SETTING_NAMES = ['policy', 'audit', 'personalData', 'multiSignatures'] as const;
export type SettingName = (typeof SETTING_NAMES)[number];

/** The settings in which another member differs from this one. */
export interface SettingsDifference {
  readonly member: NodeId;
  readonly settings: readonly SettingName[];
}

export const SECURITY_PROBLEM_KINDS = [
  'policy-refused',
  'credentials-refused',
  'policy-ignored',
  'setting-unmet',
  'recovery-admin',
  'audit-file',
  'certificate-expiring',
] as const;

/** A condition of one member that an operator must act on. */
export interface SecurityProblem {
  readonly kind: (typeof SECURITY_PROBLEM_KINDS)[number];
  /** What is wrong and what to do, in full sentences. */
  readonly message: string;
}

/** The state of the security settings on one node. It does not contain the policy. */
export interface SecurityReport {
  readonly source: SettingsSource;
  readonly hasPolicy: boolean;
  readonly differences: readonly SettingsDifference[];
  readonly problems: readonly SecurityProblem[];
  /** The members with another token file. Released commands fail on an unknown setting in `differences`. */
  readonly tokenDifferences?: readonly NodeId[];
  /** Whether this node's REST API serves callers without credentials. */
  readonly isApiOpen?: boolean;
}

/** The settings to change. The others stay as they are. */
export interface SecurityChange extends Partial<Omit<SecuritySettings, 'audit'>> {
  readonly audit?: Partial<AuditRequirements>;
}

/** The client that asks for a change. */
export interface SecurityAuthor {
  readonly name: string;
  readonly role: 'read' | 'write' | 'admin';
  readonly address: string | undefined;
}

/** What a change of the security settings would lead to. */
export interface SecurityPlan {
  readonly source: SettingsSource;
  readonly before: SecuritySettings;
  readonly after: SecuritySettings;
  readonly warnings: readonly string[];
  /** The warnings about a policy that is new, or is the only setting in the change. */
  readonly policyWarnings?: readonly string[];
}

/** A certificate in use that expires soon, or has expired. */
export interface ExpiringCertificate {
  readonly kind: 'client' | 'member' | 'authority';
  readonly name: string;
  /** In ms since the Unix epoch. */
  readonly expires: number;
  /** Completes the sentence "To renew it, …". */
  readonly renewal: string;
}

/** The security settings of a served node, and the means to compare and change them. */
export interface NodeSecurity {
  readonly expiring?: readonly ExpiringCertificate[];
  /** The settings in force on this node. */
  readonly settings: SecuritySettings;
  readonly report: SecurityReport;
  /** The revision of the store when this node put the settings in force; null if it does not know. */
  readonly revision: number | null;
  /** Compares the settings with the other members now. It waits only briefly for a member that does not answer. */
  compare(): Promise<void>;
  /**
   * Checks a change, and returns the settings that it leads to.
   *
   * @param options.override Takes this node's files although other members have different ones.
   * @param options.fromBackup Accepts saved settings that would be refused as new ones, with HS-2627 or HS-2629.
   * @throws HS-2625 if the author would be locked out.
   * @throws HS-2626 if the members differ in a setting that the change does not name.
   * @throws HS-1007, HS-1008 or HS-1104 if the policy or a setting is invalid.
   */
  plan(
    change: SecurityChange,
    author: SecurityAuthor,
    options: { readonly override: boolean; readonly fromBackup?: boolean },
  ): Promise<SecurityPlan>;
}
