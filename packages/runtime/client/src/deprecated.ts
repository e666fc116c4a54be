/** @file Former names of exports, kept for programs written against earlier releases. */
import type { LogPosition } from '@hypersync/network';
import type { WatchEvent } from './watches/decision-cursor.ts';

/** @deprecated Use {@link LogPosition}. */
export type Place = LogPosition;

/** @deprecated Use {@link WatchEvent}. */
export type WatchNews = WatchEvent;
