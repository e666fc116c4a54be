/**
 * @file Runs in each worker before coverage starts. Code that has already run is not instrumented. The mechanisms'
 * SHA-256 has its own tests and is ten times slower under coverage, so it runs here first.
 */
import { configureGlobal } from 'fast-check';
import { sha256 } from '../../packages/sdk/consensus-kit/src/sha256.ts';
import { COMPILE_CACHE } from './compile-cache.ts';

sha256(new Uint8Array(1));

// A fixed seed keeps runs reproducible. To try other inputs, run: HYPERSYNC_SEED=$RANDOM npm test
configureGlobal({ seed: Number(process.env['HYPERSYNC_SEED'] ?? 1) });

// Child processes inherit this.
process.env['NODE_COMPILE_CACHE'] ??= COMPILE_CACHE;
