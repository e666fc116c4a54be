/** @file Parses the flags and arguments that the commands for keys share. */
import { LIMITS } from '@hypersync/base';
import { integerFlag } from '../../context.ts';
import type { NodeFlags } from '../../remote/endpoints.ts';

export interface TimedFlags extends NodeFlags {
  readonly timeout: string;
}

export function timeoutOf(flags: TimedFlags): { readonly timeoutMs: number } {
  return { timeoutMs: 1000 * integerFlag(flags.timeout, '--timeout') };
}

/** Parses a revision, a lease ID or a limit. */
export function positiveInteger(text: string, name: string): number {
  return integerFlag(text, name, { most: Number.MAX_SAFE_INTEGER });
}

export function optionalInteger(text: string | undefined, name: string): number | undefined {
  return text === undefined ? undefined : positiveInteger(text, name);
}

export function ttlOf(text: string, name: string): number {
  return integerFlag(text, name, { most: LIMITS.leaseSeconds });
}
