/** @file The former names of renamed exports. */
import type { LogPosition } from '@hypersync/kv-model';
import type { SandboxCode } from '@hypersync/sandbox';
import { requirePublicKeys } from './driver/key-ring.ts';
import { assessMigration, type MigrationAssessment } from './migration/compatibility.ts';
import type { BootstrapOptions } from './node/bootstrap.ts';
import { validateMechanismConfig } from './plugins/config.ts';
import type { ActivitySample } from './telemetry/activity.ts';
import { describeEvent, type EventDescription } from './telemetry/event-texts.ts';
import type { NodeStats, NumberedEvent } from './telemetry/node-stats.ts';
import type { WatchItem } from './telemetry/watch-buffer.ts';

/** @deprecated Use {@link requirePublicKeys}. */
export const demandKeys = requirePublicKeys;

/** @deprecated Use {@link validateMechanismConfig}. */
export const judgeConfig = validateMechanismConfig;

/** @deprecated Use {@link assessMigration}. */
export const judgeMove = assessMigration;

/** @deprecated Use {@link describeEvent}. */
export const tellEvent = describeEvent;

/** @deprecated Use {@link BootstrapOptions}. */
export type Founders = BootstrapOptions;

/** @deprecated Use {@link MigrationAssessment}. */
export type Move = MigrationAssessment;

export type {
  /** @deprecated Use {@link NodeStats}. */
  NodeStats as NodeRecord,
};

/** @deprecated Use {@link NumberedEvent}. */
export type Noted = NumberedEvent;

/** @deprecated Use {@link LogPosition}. */
export type Place = LogPosition;

/** @deprecated Use {@link SandboxCode}. */
export type RuntimeParts = SandboxCode;

/** @deprecated Use {@link ActivitySample}. */
export type Second = ActivitySample;

/** @deprecated Use {@link EventDescription}. */
export type ToldEvent = EventDescription;

/** @deprecated Use {@link WatchItem}. */
export type Watched = WatchItem;
