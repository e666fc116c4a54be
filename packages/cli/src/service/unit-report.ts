/** @file The state and the journal of this host's HyperSync units, for a support bundle. */
import { execFile } from 'node:child_process';
import { codes, HyperSyncError, redact } from '@hypersync/base';
import type { Environment } from '../environment.ts';
import { plain } from '../report.ts';

/** The properties that are included. Commands and variables are not, because a drop-in may put secrets there. */
const PROPERTIES = `Id LoadState ActiveState SubState UnitFileState Result StatusText NRestarts ExecMainStatus
  ExecMainStartTimestamp StateChangeTimestamp FragmentPath DropInPaths NeedDaemonReload WatchdogUSec MemoryCurrent
  LastTriggerUSec NextElapseUSecRealtime`.split(/\s+/);

const MAX_UNITS = 24;
const MAX_LINES = 500;
const MAX_LINE_LENGTH = 2000;
const MAX_JOURNAL_BYTES = 128 * 1024;
const COMMAND_LIMITS = { timeout: 10_000, killSignal: 'SIGKILL', maxBuffer: 16 * 2 ** 20 } as const;
const PRIORITIES = ['emerg', 'alert', 'crit', 'err', 'warning', 'notice', 'info', 'debug'];

/** An instance other than these runs the operator's own command, whose output may be anything. */
const GUARDS_A_COMMAND = /^hypersync-federation@(?!(agent|forge)\.service$)/;

interface UnitReport {
  readonly state: Readonly<Record<string, string>>;
  /** The newest lines, oldest first, or the reason why there are none. */
  readonly journal: readonly string[] | { readonly missing: string };
}

/** @throws HS-1001 if systemd cannot be asked. */
export async function describeUnits(env: Environment['env']): Promise<Readonly<Record<string, UnitReport>>> {
  const shown = await run(env, 'systemctl', ['show', '--all', `--property=${PROPERTIES.join(',')}`, 'hypersync*']);
  const states = shown.split('\n\n').flatMap((block) => (block.trim() === '' ? [] : [stateOf(block)]));
  // The nodes come first, in case there are too many units.
  const rank = ({ Id = '' }: UnitReport['state']): string => `${Id.startsWith('hypersync@') ? 0 : 1}${Id}`;
  const kept = states.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1)).slice(0, MAX_UNITS);
  const reports = kept.map(async (state) => {
    const unit = state['Id'] ?? '';
    // Any failure is recorded in the report, so that one unreadable journal does not prevent the support bundle.
    const journal = await journalOf(env, unit).catch((thrown: Error) => ({ missing: thrown.message }));
    return [unit, { state, journal }] as const;
  });
  return Object.fromEntries(await Promise.all(reports));
}

function stateOf(block: string): UnitReport['state'] {
  const pairs = block.split('\n').map((line) => [line.split('=', 1)[0]!, line.slice(line.indexOf('=') + 1)] as const);
  const wanted = pairs.filter(([name, value]) => PROPERTIES.includes(name) && value !== '');
  return Object.fromEntries(wanted.map(([name, value]) => [name, withoutSecrets(value)]));
}

async function journalOf(env: Environment['env'], unit: string): Promise<UnitReport['journal']> {
  if (GUARDS_A_COMMAND.test(unit)) return { missing: 'It may hold the output of a guarded command.' };
  const options = [`--unit=${unit}`, `--lines=${MAX_LINES}`, '--output=json', '--output-fields=MESSAGE,PRIORITY'];
  const entries = (await run(env, 'journalctl', [...options, '--no-pager'])).split('\n');
  const lines = entries.filter((entry) => entry.startsWith('{')).map(lineOf);
  if (lines.length === 0) return { missing: 'The journal has no entries that this user may read.' };

  const newest: string[] = [];
  let bytes = 0;
  for (const line of lines.toReversed()) {
    bytes += Buffer.byteLength(line);
    if (bytes > MAX_JOURNAL_BYTES) break;
    newest.push(line);
  }
  return newest.toReversed();
}

function lineOf(entry: string): string {
  const {
    MESSAGE: message,
    PRIORITY: priority,
    __REALTIME_TIMESTAMP: at,
  } = JSON.parse(entry) as Record<string, unknown>;
  const text = typeof message === 'string' ? withoutSecrets(message) : '(binary, or too long)';
  return `${new Date(Number(at) / 1000).toISOString()} ${PRIORITIES[Number(priority)] ?? 'info'} ${text}`;
}

/** HyperSync logs no secrets, but a script in a drop-in or an error of another program may. */
const SECRETS: readonly RegExp[] = [
  /(?<=\b(?:Bearer|Basic) )[\w.~+/=-]{8,}/g,
  /(?<=(?:token|secret|password|passphrase|seal|key|customer|serial)"?\s?=\s?)(?:"[^"]*"|[^\s"]+)/gi,
  /(?<="\w*(?:token|secret|password|passphrase|seal|key|customer|serial)": ?")[^"]*/gi,
  /(?<=\b(?:token|secret|password|passphrase): )\S+/gi,
  // The lines of a PEM file, and other long strings in Base64 or hex.
  /(?<![\w/+-])(?!\/)[A-Za-z\d+/]{40,}={0,2}/g,
  /\b(?=[\w-]*[A-Z])(?=[\w-]*\d)[\w-]{32,}/g,
  // The serial number of a license, and its holder.
  /\bL-[\da-f]{6,}\b/g,
  /(?<=\b[Ll]icense (?:\S+ )?of ).+?(?= (?:is|has|covers|expire[sd]|was)\b|[.,]?$)/g,
  /(?<=\bis for ).+(?=, but this installation)|(?<=\blicensed to ).+/g,
];

function withoutSecrets(text: string): string {
  const safe = SECRETS.reduce((rest, secret) => rest.replaceAll(secret, 'redacted'), redact(plain(text)));
  return safe.slice(0, MAX_LINE_LENGTH);
}

function run({ PATH }: Environment['env'], program: string, words: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, words, { env: { PATH, TZ: 'UTC' }, ...COMMAND_LIMITS }, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const problem = stderr.trim().split('\n', 1)[0] || `${error.code ?? error.signal}`;
      reject(new HyperSyncError(codes.unexpected, `${program} failed: ${withoutSecrets(problem)}`));
    });
  });
}
