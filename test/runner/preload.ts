/**
 * @file Runs in each worker before coverage starts. Code that has already run is not instrumented. The mechanisms'
 * SHA-256 has its own tests and is ten times slower under coverage, so it runs here first.
 */
import { configureGlobal } from 'fast-check';
import { sha256 } from '../../packages/sdk/consensus-kit/src/sha256.ts';
import { SEED } from '../seed.ts';
import { COMPILE_CACHE } from './compile-cache.ts';

sha256(new Uint8Array(1));

configureGlobal({ seed: SEED });

// The pool's setting is for the worker alone, because tests measure the memory of child processes.
delete process.env['GLIBC_TUNABLES'];
// Child processes inherit this.
process.env['NODE_COMPILE_CACHE'] ??= COMPILE_CACHE;
