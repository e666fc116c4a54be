/** @file Runs `hypersync agents` in this process. */
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect } from 'vitest';
import { programWith } from '../program.ts';

export const SECRET = 'a-secret-0123456789';

export function parsed(text: string): unknown {
  const value: unknown = JSON.parse(text);
  checkOutput(value);
  return value;
}

/** Runs an `agents` command and returns its result, which must match its schema and show no secret. */
export async function agents(env: Record<string, string>, ...argv: string[]): Promise<unknown> {
  const { out, err } = await programWith({ env }, null, 'agents', ...argv, '--output', 'json', '--verbose');
  expect(out + err).not.toContain(SECRET);
  return parsed(out);
}

export const failure = (code: string) => ({ error: { code } });
