/**
 * @file Commands that need no node or installation, bundled as one chunk: each extra file slows startup and costs the
 * installer an fsync.
 */
export { compare, recommendation } from './advice.ts';
export { info, listOfTier, tierInfo } from './catalogue.ts';
export { completion } from './completion.ts';
export { explain } from './explain.ts';
