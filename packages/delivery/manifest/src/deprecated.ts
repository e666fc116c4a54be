import { GUARANTEE_NAMES, type Recommendation } from './catalog/recommend.ts';
import { releaseLinesOfRole } from './releases/release-files.ts';
import {
  isReleaseLines,
  RELEASE_LINES_FIELD,
  SINGLE_RELEASE_LINE,
  type ReleaseLines,
} from './releases/release-lines.ts';

/** @deprecated Use {@link GUARANTEE_NAMES}. */
export const PROMISES = GUARANTEE_NAMES;

/** @deprecated Use {@link Recommendation}. */
export type Judgement = Recommendation;

/** @deprecated Use {@link ReleaseLines}. */
export type Lineage = ReleaseLines;

/** @deprecated Use {@link isReleaseLines}. */
export const isLineage = isReleaseLines;

/** @deprecated Use {@link RELEASE_LINES_FIELD}. */
export const LINEAGE_FIELD = RELEASE_LINES_FIELD;

/** @deprecated Use {@link SINGLE_RELEASE_LINE}. */
export const SINGLE_LINE = SINGLE_RELEASE_LINE;

/** @deprecated Use {@link releaseLinesOfRole}. */
export const lineageOfRole = releaseLinesOfRole;
