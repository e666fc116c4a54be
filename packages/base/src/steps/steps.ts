/**
 * The operator's steps that differ from site to site. Each is an imperative clause without a capital letter or a full
 * stop, in which "it" is the node. Words in capitals are for the operator to fill in.
 */
export interface Steps {
  /** Returns the words that run `hypersync` with the credentials of a member, by default this node. Not a clause. */
  readonly hypersync: (name?: string) => string;
  /** Renews the certificate of this member. */
  readonly renewMember: string;
  readonly renewClient: (name: string, role?: string) => string;
  /** Gives a new client its credentials. */
  readonly issueClient: string;
  /** Installs a license that the vendor has sent. */
  readonly renewLicense: string;
  /** Moves the cluster to a tier, by default with its present license or the successor of that. */
  readonly changeTier: (tier: string, licenseFile?: string) => string;
  /** Shows why the node does not answer. */
  readonly inspect: string;
  /** Starts a member that is stopped. */
  readonly start: (name: string) => string;
  /** Starts this node with a boolean setting turned on. */
  readonly enable: (setting: 'join' | 'rejoin') => string;
  readonly addMember: string;
  /** Gives the place of a member whose host is lost to a new node. */
  readonly replaceMember: (name: string) => string;
  /** Helps a member whose signing key is not the one that the cluster knows. */
  readonly restoreKey: (name: string) => string;
  /** Makes a member of a node that the cluster does not list. */
  readonly admit: string;
  /** Destroys the data of a node that is no longer a member. */
  readonly retire: string;
  /** Empties a member, which then rejoins. The default is this node. */
  readonly rejoin: (options?: { readonly name?: string; readonly forgets?: boolean }) => string;
  /** Empties a node, which then joins another cluster with the same names. The default is this node. */
  readonly joinOther: (name?: string) => string;
  /** Forces a new cluster from one member's data. `flags` are further flags for `hypersync recover`. */
  readonly recover: (survivor: string, flags?: string) => string;
  /** Replaces the cluster with a new one that has the content of the backup FILE. */
  readonly rebuild: (mechanism: string, members: number) => string;
  /** What takes the place of the installer's commands and flags, where the operator does not run the installer. */
  readonly installer: readonly (readonly [mention: RegExp, replacement: string])[];
}

/** Returns the command that empties a node. With `forgets`, the command also deletes the node's cluster file. */
export const wipeCommand = (forgets = false): string => `hypersync wipe --force${forgets ? ' --forget-cluster' : ''}`;
/** Returns the command that forces a new cluster from one member's data. */
export const recoverCommand = (flags = ''): string => `hypersync recover --force-new-cluster ${flags}`.trim();
