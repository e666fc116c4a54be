/** @file The fields of API responses that the dashboard reads. GET /openapi.json has the full contract. */

export interface Member {
  readonly id: string;
  readonly weight: number;
  /** Null for the responding node. */
  readonly peer: Peer | null;
}

export interface Peer {
  readonly connected: boolean;
  readonly phi: number | null;
  readonly roundTripMicros: number | null;
  readonly queuedBytes: number;
  readonly droppedMessages: number;
  readonly problem: string | null;
}

export interface MemberHealth {
  readonly id: string;
  readonly address: string;
  readonly state: 'up' | 'behind' | 'failed' | 'unreachable';
  readonly problem: string | null;
  readonly votingWeight: number;
  readonly lag: number | null;
  readonly versions: { readonly runtime: string; readonly plugin: string } | null;
}

export interface Cluster {
  readonly node: string;
  readonly at: string;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string; readonly guarantee: string };
  readonly leader: string | null;
  readonly status: {
    readonly role: string;
    readonly term: number;
    readonly ready: boolean;
    readonly detail: Readonly<Record<string, string | number | boolean>>;
  } | null;
  readonly fault: { readonly code: string; readonly message: string } | null;
  readonly applied: number;
  readonly members: readonly Member[];
  readonly mayStillFail: number;
  readonly migration: 'idle' | 'preparing' | 'sealing' | 'draining';
  readonly health: {
    readonly reason: {
      readonly kind: 'removed' | 'not-running' | 'stalled' | 'no-quorum' | 'behind' | 'waiting';
      readonly message: string;
    } | null;
    readonly members: readonly MemberHealth[];
  };
  readonly migrationTarget: {
    readonly epoch: number;
    readonly mechanism: string;
    readonly members: readonly { readonly id: string; readonly ready: boolean }[];
  } | null;
  readonly state?: { readonly bytes: number; readonly quotaBytes: number } | null;
  readonly upgrades?: {
    readonly upgrade: Upgrade | null;
    readonly members: readonly { readonly id: string; readonly release: number | null; readonly step: string | null }[];
  } | null;
}

export interface Upgrade {
  readonly release: number;
  readonly name: string | null;
  readonly by: string;
  readonly startedAt: string;
  readonly endedAt: string | null;
  readonly state: 'preparing' | 'restarting' | 'rolling-back' | 'done' | 'cancelled' | 'rolled-back' | 'stopped';
  readonly reason: string | null;
  readonly waitingFor: string | null;
  readonly isStuck: boolean;
}

/** Text, or bytes that may be anything. */
export type Value = string | { readonly base64: string };

export interface Entry {
  readonly key: Value;
  /** Absent in a list of keys. */
  readonly value?: Value;
  /** Present if the value is the text form of a replicated data type. */
  readonly type?: string;
  /** The other values, if concurrent writes have left several. */
  readonly siblings?: readonly { readonly value: Value }[];
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: number;
}

export interface Page {
  readonly entries: readonly Entry[];
  readonly next: string | null;
  readonly count?: number;
  readonly revision: number;
}

export interface Permissions {
  readonly write: boolean;
  readonly delete: boolean;
}

export interface Lease {
  readonly lease: number;
  readonly ttlSeconds: number;
  readonly remainingSeconds: number;
}

export interface Second {
  readonly at: string;
  readonly decisions: number;
  readonly proposals: number;
  /** Latency in seconds. */
  readonly median: number | null;
  readonly p99: number | null;
}

export interface NodeEvent {
  readonly number: number;
  readonly at: string;
  readonly id: string;
  readonly level: 'info' | 'warn' | 'error';
  readonly text: string;
  readonly facts: Readonly<Record<string, unknown>>;
}

export interface Migration {
  readonly phase: Cluster['migration'];
  readonly epoch: number;
  readonly behind: readonly string[];
}

export interface Tier {
  readonly id: string;
  readonly title: string;
  readonly audience: string;
  readonly maxNodes: number;
  readonly support: string;
  readonly mechanisms: readonly string[];
  readonly installed: boolean;
}

export interface Mechanism {
  readonly id: string;
  readonly title: string;
  readonly guarantee: string;
  readonly weight: string;
  readonly firstTier: string;
  readonly installed: string | null;
}

export interface Installation {
  readonly node: string | null;
  readonly generation: number;
  readonly title: string;
  readonly release: number;
  readonly issued: string;
  readonly runtime: string;
  readonly maxNodes: number;
  readonly license: {
    readonly customer: string;
    readonly serial: string;
    readonly tier: string;
    readonly expires: string;
    readonly graceDays: number;
  } | null;
  readonly plugins: readonly {
    readonly mechanism: string;
    readonly version: string;
    readonly sha512: string;
    readonly keys: readonly string[];
    readonly mode: string;
    readonly provenance: { readonly builder: string; readonly source: string } | null;
    readonly additionalEvidence: {
      readonly algorithm: string;
      readonly hsm: boolean;
      readonly mlDsaKey: string | null;
      readonly timestamps: readonly { readonly time: string; readonly authority: string }[];
      readonly logEntries: readonly { readonly log: string; readonly index: string }[];
      readonly identity: { readonly issuer: string; readonly identity: string } | null;
    } | null;
  }[];
  readonly audit: { readonly number: number; readonly hash: string } | null;
}

export interface Recommendation {
  readonly mechanism: string;
  readonly title: string;
  readonly fits: boolean;
  readonly nearestIn?: string;
  readonly reasons: readonly string[];
  readonly tier: string | null;
}

export interface Comparison {
  readonly nodes: number;
  readonly mechanisms: readonly string[];
  readonly aspects: readonly {
    readonly title: string;
    readonly values: readonly { readonly text: string; readonly best: boolean }[];
  }[];
}

export interface Problem {
  readonly status: number;
  readonly code: string;
  readonly title: string;
  readonly detail: string;
  readonly hint: string;
}

export interface MemberStanding {
  readonly id: string;
  readonly isMember: boolean;
  readonly stake: number | null;
  readonly reputation: number | null;
  readonly uptime: number | null;
  readonly weight: number;
  readonly isQuarantined: boolean;
  readonly evidence: readonly { readonly offence: string; readonly epoch: number }[];
}

export interface Governance {
  readonly node: string;
  readonly epoch: number;
  readonly state: 'off' | 'active' | 'suspended';
  readonly threat: { readonly level: string; readonly threshold: number };
  readonly members: readonly MemberStanding[];
  readonly forks: readonly {
    readonly member: string;
    readonly offence: string;
    readonly epoch: number;
    readonly status: string;
  }[];
  readonly diverged: readonly string[];
}
