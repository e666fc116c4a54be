/** @file Writes the commands that messages suggest, so that they reach the same installation from the same source. */
import { containsJwt, isHyperSyncError, shellWord } from '@hypersync/base';
import { parseAddress } from '@hypersync/registry-client';
import type { Settings } from './settings.ts';

interface Invocation {
  readonly settings: Settings;
}

const LOCATION = ['--root', '--config'];
const REGISTRY = [
  ...LOCATION,
  '--registry',
  '--registry-kind',
  '--token-file',
  '--token-command',
  '--ca',
  '--connect-timeout',
  '--timeout',
  '--retries',
];
const SOURCE = [...REGISTRY, '--offline', '--license'];
const INSTALL = [...SOURCE, '--self-test-timeout'];

/**
 * The flags that a suggested command inherits from the running command, by the suggestion's first word. `bundle`
 * inherits none, because it runs on another host.
 */
const CARRIED: Readonly<Record<string, readonly string[]>> = {
  '--tier': INSTALL,
  apply: INSTALL,
  upgrade: INSTALL,
  plan: [...SOURCE, '--tier', '--release', '--channel'],
  releases: [...SOURCE, '--tier'],
  doctor: [...SOURCE, '--tier'],
  license: REGISTRY,
  'self-update': REGISTRY,
  rollback: [...LOCATION, '--self-test-timeout'],
  validate: [...LOCATION, '--self-test-timeout'],
  reports: LOCATION,
  'reports enable': [...LOCATION, '--ca'],
  'reports send': [...LOCATION, '--ca'],
  services: LOCATION,
  status: LOCATION,
  verify: LOCATION,
  generations: LOCATION,
  prune: LOCATION,
};

/** Matches the start of a command in a sentence, and looks ahead at the text before the next one. */
const MENTION =
  /\bhyper-install (--tier [\w-]+|(?:services|reports) (?:status|install|remove|show|enable|disable|send)|[a-z][a-z-]+)(?=(.*?)(?:hyper-install |$))/gm;

/** Returns a `hyper-install` command for a POSIX shell, with those settings of the running command that it needs. */
export function suggest(invocation: Invocation, ...words: readonly (string | number)[]): string {
  const given = words.map(String);
  return ['hyper-install', ...given, ...carriedFlags(invocation, given)].map(shellWord).join(' ');
}

/** Completes the commands in a text written without knowing the settings, such as the hint of an error code. */
export function completeCommands(invocation: Invocation, advice: string): string {
  return advice.replaceAll(MENTION, (mention, start: string, rest: string) => {
    const flags = carriedFlags(invocation, `${start} ${rest}`.split(' '));
    return [mention, ...flags.map(shellWord)].join(' ');
  });
}

function carriedFlags({ settings }: Invocation, words: readonly string[]): readonly string[] {
  return (CARRIED[words.slice(0, 2).join(' ')] ?? CARRIED[words[0] ?? ''] ?? []).flatMap((flag) => {
    const value = settings.given?.get(flag);
    const printable = value === undefined || words.includes(flag) ? null : printableValue(flag, value);
    return printable === null ? [] : [flag, printable];
  });
}

/**
 * Returns a flag's value as a suggestion may print it. A secret must not be printed, and a pipe cannot be read a second
 * time, so both become the placeholder `FILE`. A token command may contain a secret too. Returns null for an
 * invalid registry address.
 */
function printableValue(flag: string, value: string): string | null {
  if (flag === '--registry') return printableAddress(value);
  if (flag === '--token-command') return 'COMMAND';
  return containsJwt(value) || /^\/(dev\/(stdin|fd\/)|proc\/self\/)/.test(value) ? 'FILE' : value;
}

/** Removes the credentials from an address. Returns null if the rest is invalid, because it may still contain some. */
export function printableAddress(address: string | undefined): string | null {
  const url = URL.parse(address ?? '');
  if (url === null) return null;
  Object.assign(url, { username: '', password: '' });
  try {
    return parseAddress(url.href).href.replace(/\/$/, '');
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return null;
  }
}
