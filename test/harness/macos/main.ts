// `npm run as-macos -- COMMAND...` runs a command on Linux with the code paths of macOS.
import { spawnSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '../../e2e/harness/shared.ts';
import { macosEnvironment } from './environment.ts';

const [command, ...args] = process.argv.slice(2);
if (command === undefined) {
  process.stderr.write('Name a command, as in: npm run as-macos -- npm test\n');
  process.exit(64);
}
const folder = mkdtempSync(join(tmpdir(), 'mac-'));
const env = { ...process.env, ...macosEnvironment(folder) };
const { status, error } = spawnSync(command, args, { env, stdio: 'inherit' });
removeTree(folder);
if (error !== undefined) throw error;
process.exitCode = status ?? 1;
