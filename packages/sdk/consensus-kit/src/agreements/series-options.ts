import { MECHANISM_FEATURES, type Descriptor, type Epoch, type Json } from '@hypersync/interface';
import type { Committee } from '../broadcast/reliable-broadcast.ts';
import type { IntegerSetting } from '../convergence/integer-settings.ts';
import type { AgreementProtocol, StatementLimits } from './protocol.ts';

/** Settings shared by the approximate agreement mechanisms. `SERIES_SETTINGS` has their ranges. */
export interface SeriesSettings {
  /**
   * How long a member waits for progress before it requests retransmission, in ms. The wait doubles, up to 8 times this
   * value, while nothing arrives.
   * @default 50
   */
  readonly retransmitMs: number;
  /**
   * Interval between an idle member's status messages, in ms.
   * @default 1000
   */
  readonly heartbeatMs: number;
  /**
   * Minimum time after an agreement before a member without a new reading joins the next one, in ms.
   * @default 5
   */
  readonly pauseMs: number;
  /**
   * Timeout for a client's reading, in ms.
   * @default 30000
   */
  readonly ticketTimeoutMs: number;
  /**
   * Maximum number of queued client readings per member.
   * @default 64
   */
  readonly maxWaiting: number;
  /**
   * Number of finished agreements kept for lagging members.
   * @default 3
   */
  readonly retained: number;
  /**
   * How long a reading counts unless its client says otherwise, in seconds. Readings expire only under a mechanism with
   * `capabilities.clock`.
   * @default 3600
   */
  readonly readingTtlSeconds?: number;
}

/** Ranges and defaults of `SeriesSettings`, for `validateConfig`. */
export const SERIES_SETTINGS = {
  retransmitMs: {
    min: 1,
    max: 60_000,
    default: 50,
    reason: 'a short interval retransmits messages that are still in flight, and a long one delays recovery from loss',
  },
  heartbeatMs: {
    min: 10,
    max: 600_000,
    default: 1000,
    reason: 'idle members check at this interval whether they are behind, or less often in a large cluster',
  },
  pauseMs: {
    min: 0,
    max: 60_000,
    default: 5,
    reason: 'the pause limits the rate at which one member can make the others run agreements',
  },
  ticketTimeoutMs: {
    min: 10,
    max: 3_600_000,
    default: 30_000,
    reason: 'after this time, an undecided reading ends as "unknown" or "no-quorum"',
  },
  maxWaiting: {
    min: 1,
    max: 10_000,
    default: 64,
    reason: 'this limits the client readings that a member holds in memory',
  },
  retained: {
    min: 3,
    max: 8,
    default: 3,
    reason: 'this many finished agreements are kept in memory and on disk for lagging members',
  },
  readingTtlSeconds: {
    min: 1,
    max: 315_360_000,
    default: 3600,
    reason: 'a reading stops counting after this time, unless its client gives it another lifetime',
  },
} as const satisfies Record<string, IntegerSetting>;

/** The points of a mechanism, as its operations and backups need them. */
export interface SeriesSpace {
  /** Identifies the space in backups. */
  readonly name: string;
  /** The number of coordinates of a result. */
  readonly coordinates: number;
  /** Full sentences that say which readings are valid. */
  readonly rule: string;
  /** Converts a reading to the coordinates of a result. Returns null if it is invalid. */
  readonly pointOf: (reading: readonly number[]) => readonly number[] | null;
  /** Returns further fields for the output of `result.get`. */
  readonly otherForms?: (point: readonly number[]) => Readonly<Record<string, Json>>;
}

/** What an approximate agreement mechanism provides to `AgreementSeries`. */
export interface SeriesSetup {
  readonly descriptor: Descriptor<'approximate'>;
  readonly epoch: Epoch;
  /**
   * The parameters that must be equal on all members, as text. It is persisted, and a restart with other text fails.
   */
  readonly agreeOn: string;
  /** Member IDs, in the order of the committee's indexes. */
  readonly ids: readonly string[];
  readonly committee: Committee;
  readonly settings: SeriesSettings;
  /** The maximum distance between correct members' outputs, as reported in positions. */
  readonly epsilon: number;
  readonly limits: StatementLimits;
  /** Creates the protocol instance for a new agreement. */
  readonly start: () => AgreementProtocol;
  /** Encodes a client's reading for the protocol. Returns null if the reading is invalid. */
  readonly admit: (coordinates: readonly number[]) => Uint8Array | null;
  /** The space of the readings. A mechanism that sets it may declare `seriesApi()` and `capabilities.exports`. */
  readonly space?: SeriesSpace;
  /** `MechanismInit.featureVersion`. */
  readonly featureVersion?: number | undefined;
}

/** Whether contributors, submitted readings and restores may be stored and sent. */
export function hasStateRequests({ featureVersion = 0 }: SeriesSetup): boolean {
  return featureVersion >= MECHANISM_FEATURES.stateRequests;
}
