import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { cannotWrite, LIMITS } from '@hypersync/base';
import { readBounded } from './durable-files.ts';

const HEADING = '# Signing keys, licenses, passphrases and tokens must never be committed.';
const PATTERNS = ['/keys/', '/licenses/', '/reports/', '*.jwt', '/pass', '/passphrase', '/passphrase.txt', '/token'];

/** Adds the patterns for secrets that a workspace's `.gitignore` lacks, and keeps whatever else the file contains. */
export function ignoreSecrets(directory: string): void {
  const path = join(directory, '.gitignore');
  const text = Buffer.from(readBounded(path, LIMITS.configBytes) ?? []).toString('utf8');
  const present = new Set(text.split('\n').map((line) => line.trim()));
  const missing = PATTERNS.filter((pattern) => !present.has(pattern));
  if (missing.length === 0) return;
  try {
    appendFileSync(path, [...(text === '' ? [] : ['']), HEADING, ...missing, ''].join('\n'));
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}
