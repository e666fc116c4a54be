import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { cannotWrite, LIMITS } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { readBounded } from './durable-files.ts';

const SECRETS = ['/keys/', '/licenses/', '/reports/', '*.jwt', '/pass', '/passphrase', '/passphrase.txt', '/token'];
const VERBATIM = ['/tree/** -text', '/builds/** -text'];
const DERIVED = ['/tree/[!.]*/** linguist-generated', '/builds/** linguist-generated'];
const DOWNLOADS = ['/tree/tuf/targets/*.hyper-install-*'];

/** Adds the rules that a workspace's `.gitignore` and `.gitattributes` lack, and keeps whatever else they contain. */
export function writeGitRules(directory: string): void {
  addLines(
    join(directory, '.gitignore'),
    '# Signing keys, licenses, passphrases and tokens must never be committed.',
    SECRETS,
  );
  addLines(join(directory, '.gitattributes'), '# Signed files must keep their line ends.', VERBATIM);
  addLines(
    join(directory, '.gitattributes'),
    '# These files follow from tree/.publish/, which a review reads.',
    DERIVED,
  );
  if (pathExists(join(directory, 'bucket.json')))
    addLines(join(directory, '.gitignore'), '# The bucket holds the single-file installers.', DOWNLOADS);
}

function addLines(path: string, heading: string, lines: readonly string[]): void {
  const text = Buffer.from(readBounded(path, LIMITS.configBytes) ?? []).toString('utf8');
  const present = new Set(text.split('\n').map((line) => line.trim()));
  const missing = lines.filter((line) => !present.has(line));
  if (missing.length === 0) return;
  try {
    appendFileSync(path, [...(text === '' ? [] : ['']), heading, ...missing, ''].join('\n'));
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}
