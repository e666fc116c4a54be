/**
 * @file The messages between a node and its updater, one JSON object per line. Each side repeats its whole state, so
 * a restart of either loses nothing. A node can name a release, a channel, a tier and a signed license, and say when.
 */
import { LIMITS } from '../limits.ts';
import { count, flag, list, nullable, oneOf, optional, record, text, textUpTo } from '../shape.ts';

export const MAX_NOTES_LENGTH = 16_000;

/** What the operator asked for. Without a release, a channel or a tier, a host follows its saved channel or pin. */
export interface Selector {
  readonly release: string | null;
  readonly channel: string | null;
  /** Whether an operator has named the channel, and so asks for its release even if the host has rolled it back. */
  readonly isAsked: boolean;
  /** The tier to move to. Without a release or a channel, the host keeps its release and what it follows. */
  readonly tier?: string | undefined;
  /** The token of a license for that tier. */
  readonly license?: string | undefined;
  /** A required step that some members have yet to take. A host that is on it offers to stay there. */
  readonly step?: number | undefined;
  /** The releases that the cluster has gone back from. A host that has joined since declines them too. */
  readonly declined?: readonly number[] | undefined;
  /** The release of the cluster's last upgrade, if that was stopped or rolled back. */
  readonly stopped?: number | undefined;
  /** Set by a node that can complete an upgrade without a restart if it runs the same contents under another number. */
  readonly byContents?: boolean | undefined;
}

/** What a node wants its updater to do for an upgrade. */
export interface Order {
  readonly upgrade: string;
  readonly selector: Selector;
  /** The release that the selector must yield. */
  readonly release: number;
  /** `decline` is like `end`, and also keeps the release from being offered again. */
  readonly action: 'prepare' | 'activate' | 'confirm' | 'revert' | 'end' | 'decline';
  /** How long the node may take to open its data. */
  readonly timeoutSeconds: number;
}

/** A node's report to its updater, which it repeats every second. */
export interface NodeState {
  readonly type: 'node';
  /** Identifies the node's process. */
  readonly run: number;
  /** Identifies the node's installation; see `installationIdentity`. */
  readonly installation: string | null;
  readonly generation: number;
  readonly phase: 'starting' | 'running' | 'stopping';
  /** Why the node could not start. */
  readonly failure: string | null;
  /** Whether the cluster can do without the node at this moment. */
  readonly mayRestart: boolean;
  readonly order: Order | null;
  /** The cluster's license, for the updater to save if the saved one still has the serial number `replaces`. */
  readonly license?: { readonly token: string; readonly replaces: string | null } | undefined;
}

/**
 * The state of an updater's work on one upgrade.
 *
 * - `active`: the new generation is being started, and the node has not yet stayed healthy with it.
 * - `dropped`: the work ended before the installation was switched.
 * - `kept`: the host cannot go back, and stays as it is.
 */
export type JobState =
  | 'preparing'
  | 'prepared'
  | 'active'
  | 'confirmed'
  | 'reverting'
  | 'reverted'
  | 'dropped'
  | 'kept';

export interface JobStatus {
  readonly upgrade: string;
  readonly state: JobState;
  /** The generation with the release, and the one that the node ran before its turn; null until they are known. */
  readonly generation: number | null;
  readonly previous: number | null;
  /** Why the updater gave up by itself. */
  readonly problem: string | null;
  /** What the host is left with if the upgrade fails, such as a recalled version. */
  readonly warning?: string | undefined;
  readonly isEnded: boolean;
}

export interface UpdaterState {
  readonly type: 'updater';
  readonly job: JobStatus | null;
  /** The token of the saved license's successor, if the host cannot use that as it is. */
  readonly successor?: string | undefined;
}

/** What a tier would give to a host. A node limit of 0 means unlimited. */
export interface OfferedTier {
  readonly id: string;
  /** The lower of the limits of the tier and the license. */
  readonly maxNodes: number;
  readonly mechanisms: readonly { readonly id: string; readonly minNodes: number; readonly maxNodes: number }[];
}

/** What a host would install. */
export interface Offer {
  readonly release: number;
  readonly name: string | null;
  readonly notes: string | null;
  /** Set if the selector names a tier. */
  readonly tier?: OfferedTier | undefined;
  /** Set if the release is a required step. It is the release that the host is on its way to. */
  readonly target?: number | undefined;
  /** Whether the release would take the node back. */
  readonly isBehind?: boolean | undefined;
  /** The latest releases that the host has gone back from. */
  readonly declined?: readonly number[] | undefined;
  /** The channel that the host would follow; null if it would be pinned. */
  readonly channel: string | null;
  /** Whether that channel or pin differs from the saved one. */
  readonly changesChoice: boolean;
  /** The node's generation if it has the release's contents, or else the active one if it is the release, or null. */
  readonly generation: number | null;
  /** Whether the node runs the release's contents, but the host has yet to install it. */
  readonly installsOnly?: boolean | undefined;
  /** Whether the release has the contents of the selector's `stopped`. */
  readonly repeatsStopped?: boolean | undefined;
  /** The content digest of what the node runs. */
  readonly runs?: string | undefined;
  readonly changes: readonly { readonly id: string; readonly from: string | null; readonly to: string | null }[];
  /** The installed packages that the vendor has recalled. `id` is a mechanism or `runtime`. */
  readonly recalls: readonly { readonly id: string; readonly description: string }[];
  readonly warnings: readonly string[];
}

export interface OfferRequest {
  readonly type: 'ask';
  readonly id: number;
  readonly selector: Selector;
}

/** Exactly one of the two fields is set. */
export interface OfferResult {
  readonly offer: Offer | null;
  readonly problem: string | null;
}

export interface OfferReply extends OfferResult {
  readonly type: 'offer';
  readonly id: number;
}

const token = textUpTo(LIMITS.licenseBytes);

export const isSelector = record<Selector>({
  release: nullable(textUpTo(80)),
  channel: nullable(textUpTo(80)),
  isAsked: flag,
  tier: optional(textUpTo(80)),
  license: optional(token),
  step: optional(count),
  declined: optional(list(count)),
  stopped: optional(count),
  byContents: optional(flag),
});

export const isNodeState = record<NodeState>({
  type: oneOf('node'),
  run: count,
  installation: nullable(text),
  generation: count,
  phase: oneOf('starting', 'running', 'stopping'),
  failure: nullable(text),
  mayRestart: flag,
  order: nullable(
    record<Order>({
      upgrade: text,
      selector: isSelector,
      release: count,
      action: oneOf('prepare', 'activate', 'confirm', 'revert', 'end', 'decline'),
      timeoutSeconds: count,
    }),
  ),
  license: optional(record<NonNullable<NodeState['license']>>({ token, replaces: nullable(text) })),
});

export const isJobStatus = record<JobStatus>({
  upgrade: text,
  state: oneOf('preparing', 'prepared', 'active', 'confirmed', 'reverting', 'reverted', 'dropped', 'kept'),
  generation: nullable(count),
  previous: nullable(count),
  problem: nullable(text),
  warning: optional(text),
  isEnded: flag,
});

export const isUpdaterState = record<UpdaterState>({
  type: oneOf('updater'),
  job: nullable(isJobStatus),
  successor: optional(token),
});

export const isOffer = record<Offer>({
  release: count,
  name: nullable(text),
  notes: nullable(textUpTo(MAX_NOTES_LENGTH)),
  channel: nullable(text),
  tier: optional(
    record<OfferedTier>({
      id: text,
      maxNodes: count,
      mechanisms: list(record<OfferedTier['mechanisms'][number]>({ id: text, minNodes: count, maxNodes: count })),
    }),
  ),
  target: optional(count),
  isBehind: optional(flag),
  declined: optional(list(count)),
  changesChoice: flag,
  generation: nullable(count),
  installsOnly: optional(flag),
  repeatsStopped: optional(flag),
  runs: optional(text),
  changes: list(record<Offer['changes'][number]>({ id: text, from: nullable(text), to: nullable(text) })),
  recalls: list(record<Offer['recalls'][number]>({ id: text, description: text })),
  warnings: list(text),
});

export const isOfferRequest = record<OfferRequest>({ type: oneOf('ask'), id: count, selector: isSelector });

export const isOfferReply = record<OfferReply>({
  type: oneOf('offer'),
  id: count,
  offer: nullable(isOffer),
  problem: nullable(text),
});
