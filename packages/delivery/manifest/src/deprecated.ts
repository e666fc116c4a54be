import { GUARANTEE_NAMES, type Recommendation } from './catalog/recommend.ts';

/** @deprecated Use {@link GUARANTEE_NAMES}. */
export const PROMISES = GUARANTEE_NAMES;

/** @deprecated Use {@link Recommendation}. */
export type Judgement = Recommendation;
