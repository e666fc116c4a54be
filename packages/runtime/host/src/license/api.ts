/** @file What a node tells about the license of its cluster. No type here holds a token. */
import type { NodeId } from '@hypersync/interface';

/** The terms of the license that a member uses. */
export interface LicenseSummary {
  readonly serial: string;
  /** The customer's ID and name. */
  readonly customer: string;
  readonly name: string;
  readonly tier: string;
  /** The node limit, or 0 for that of the tier. */
  readonly nodes: number;
  /** The end in ISO 8601; null if the license has none. */
  readonly expires: string | null;
}

/** One member's license, as the member last reported it. */
export interface MemberLicense {
  readonly id: NodeId;
  readonly isReachable: boolean;
  /** Null if the member needs no license, has none, or has not reported it. */
  readonly license: LicenseSummary | null;
  /** Whether its host's updater has yet to save the license in the installation. */
  readonly isSaving: boolean;
  /** Why it cannot use the license that other members have; null if nothing prevents that. */
  readonly problem: string | null;
}

/** A license that needs the operator's attention. */
export interface LicenseNotice {
  readonly member: NodeId;
  /**
   * - `unusable`: the node runs on, but cannot start again.
   * - `replaced`: the vendor has issued a successor that the cluster cannot use as it is.
   * - `differs`: another member uses another license.
   */
  readonly state: 'expiring' | 'grace' | 'expired' | 'unusable' | 'replaced' | 'differs';
  readonly message: string;
}

/** The licenses of a cluster's members. */
export interface LicenseStatus {
  readonly members: readonly MemberLicense[];
  readonly notices: readonly LicenseNotice[];
}

/** How to give a license to a cluster. */
export interface GiveOptions {
  readonly dryRun: boolean;
  /** Accepts a license of another customer than the present one. */
  readonly force: boolean;
}

/** The license of a cluster, as one member sees it. */
export interface Licenses {
  readonly status: LicenseStatus;
  /**
   * Makes a token the license of the cluster. The members pass it on, also to those that are down or join later.
   *
   * @returns Its terms, and whether a member had another license.
   * @throws HS-2805 if the cluster cannot use it.
   */
  give(token: string, options: GiveOptions): Promise<{ readonly license: LicenseSummary; readonly changed: boolean }>;
}
