/** @file The text form of a life: a cluster's setup and a list of events. README.md describes the format. */
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';
import { FEATURE_VERSION } from '../../packages/runtime/host/src/epoch/epoch.ts';
import { GOVERNANCE_RANGES, MAX_STAKE } from '../../packages/runtime/host/src/epoch/governance-record.ts';
import { MECHANISMS } from '../world/mechanisms.ts';
import { DIFFERENCES } from './application/machine.ts';
import { ATTACKS, LIES } from './byzantine/traitor.ts';
import { cloneOf } from './judge/membership.ts';
import { PROMISES, type Promised } from './judge/violation.ts';
import { checkStep, isStepOfAnyHost } from './steps.ts';

/** `store` is the built-in state. The others are an application's state machine, with small or streamed snapshots. */
export const STATE_KINDS = ['store', 'inline', 'streamed'] as const;

export interface Setup {
  /** Determines every delay, and what the clients do. */
  readonly seed: number;
  readonly mechanism: string;
  /** The number of founders. Their names are the first letters of the alphabet. */
  readonly size: number;
  readonly state: (typeof STATE_KINDS)[number];
  /** The feature version at which the cluster is founded. The default is the newest. */
  readonly featureVersion?: number;
  /** The weight of the last founder. All other members have weight 1. */
  readonly weight: number;
  /** The one-way delay between any two hosts. */
  readonly latencyMs: number;
  /** The founder that is Byzantine, or `none`. With either, members sign receipts and default clients check them. */
  readonly traitor?: string;
}

/** Each kind of event, with its arguments. */
const USAGES = {
  crash: 'HOSTS',
  'power-cut': 'HOSTS',
  stop: 'HOST',
  start: 'HOSTS',
  partition: 'HOSTS',
  drop: 'FROM TO',
  reset: 'HOST HOST',
  slow: 'FROM TO MS',
  throttle: 'HOST MS',
  heal: '',
  replay: '',
  'hang-disk': 'HOST',
  'fill-disk': 'HOST',
  'mend-disk': 'HOST',
  'damage-log': 'HOST',
  'damage-state': 'HOST',
  'lose-disk': 'HOST',
  'rebuild-host': 'HOST',
  'lose-all-but': 'HOST',
  copy: 'LABEL',
  'old-disk': 'HOST LABEL',
  'old-host': 'HOST LABEL',
  clone: 'HOST LABEL',
  add: 'VIA NAME',
  remove: 'VIA MEMBER',
  replace: 'VIA MEMBER NAME',
  retire: 'HOST',
  migrate: 'VIA MECHANISM',
  configure: 'VIA',
  raise: 'VIA',
  attack: 'ATTACK',
  lie: 'LIE',
  govern: 'VIA SECONDS',
  stake: 'VIA MEMBER STAKE',
  exit: 'VIA MEMBER',
  activate: 'VIA',
  throw: 'HOST OFTEN',
  differ: 'HOST PART OFTEN',
  fix: 'HOST',
  deploy: 'HOST VERSIONS',
  reuse: 'HOST',
  backup: 'VIA',
  restore: 'VIA',
  recover: 'HOST [HOST]',
  'rebuild-cluster': '',
  'follow-steps': '',
  write: 'HOST COUNT',
  'await-ready': 'HOSTS',
  'await-commands': '',
  probe: '',
  wait: '',
} as const;

export type Verb = keyof typeof USAGES;

export const VERBS = Object.keys(USAGES) as readonly Verb[];

/** The events that only the lives of `--byzantine` draw. */
export const BYZANTINE_VERBS: readonly Verb[] = ['attack', 'lie', 'govern', 'stake', 'exit', 'activate'];

/** Returns the word of an event's usage that stands for an argument. */
export function kindOf(verb: Verb, index: number): string | undefined {
  return USAGES[verb] === 'HOSTS' ? 'HOSTS' : USAGES[verb].match(/\w+/g)?.[index];
}

/** The kinds of argument that name a host which must exist when the event happens. */
export const HOST_KINDS: readonly (string | undefined)[] = ['HOSTS', 'HOST', 'FROM', 'TO', 'VIA'];

/** Stands for the host that leads when the event happens. */
export const LEADER = 'leader';

export interface LifeEvent {
  /** The time since the previous event. With a step, it is the longest wait for that step. */
  readonly afterMs: number;
  readonly verb: Verb;
  readonly args: readonly string[];
  /** The step of a node at which the event happens; see steps.ts. */
  readonly step?: string;
  /** Its line in a file. */
  readonly line?: number;
}

export interface Script {
  readonly setup: Setup;
  readonly events: readonly LifeEvent[];
  /** The promise that this life is known to break. */
  readonly breaks?: Promised;
}

export const MAX_MEMBERS = 7;
export const HOST_NAMES: readonly string[] = 'abcdefghijklmnop'.split('');

export function formatEvent({ afterMs, verb, args, step }: LifeEvent): string {
  return [`+${afterMs}`, verb, ...args, ...(step === undefined ? [] : ['@', step])].join(' ');
}

export function formatScript({ setup, events, breaks }: Script): string {
  const head = [
    `seed ${setup.seed}`,
    `mechanism ${setup.mechanism}`,
    `size ${setup.size}`,
    ...(setup.featureVersion === undefined ? [] : [`feature-version ${setup.featureVersion}`]),
    ...(setup.state === 'store' ? [] : [`state ${setup.state}`]),
    ...(setup.weight === 1 ? [] : [`weight ${setup.weight}`]),
    ...(setup.latencyMs === 0 ? [] : [`latency ${setup.latencyMs}`]),
    ...(setup.traitor === undefined ? [] : [`traitor ${setup.traitor}`]),
    ...(breaks === undefined ? [] : [`breaks ${breaks}`]),
  ];
  return `${head.join('\n')}\n\n${events.map((event) => `${formatEvent(event)}\n`).join('')}`;
}

export function oneOf<T extends string>(what: string, allowed: readonly T[], text: string): T {
  const found = allowed.find((one) => one === text);
  if (found !== undefined) return found;
  throw new Error(`There is no ${what} "${text}".${allowed.length > 0 ? ` Use one of ${allowed.join(', ')}.` : ''}`);
}

export function integerOf(what: string, text: string, least = 1, most = 2 ** 32 - 1): number {
  if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
  throw new Error(`${what} needs an integer from ${least} to ${most}, not "${text}".`);
}

const SETTINGS = ['seed', 'mechanism', 'size', 'feature-version', 'state', 'weight', 'latency', 'traitor', 'breaks'];

/** Throws an error that names `source` and the line which is wrong. */
export function parseScript(text: string, source: string): Script {
  const lines = text
    .split('\n')
    .map((raw, index) => ({ words: raw.trim().split(/\s+/), line: index + 1 }))
    .filter(({ words: [first] }) => first !== '' && !first!.startsWith('#'));
  if (lines.length === 0) throw new Error(`${source}: The file is empty. test/lifecycle/README.md has an example.`);
  const at = <T>(line: number, read: () => T): T => {
    try {
      return read();
    } catch (cause) {
      throw new Error(`${source}:${line}: ${(cause as Error).message}`, { cause });
    }
  };

  const settings = new Map<string, { readonly value: string; readonly line: number }>();
  for (const { words, line } of lines)
    at(line, () => {
      const [name = '', value = ''] = words;
      if (words.some((word, i) => word.startsWith('#') && !(/^#\d+$/.test(word) && words.slice(0, i).includes('@'))))
        throw new Error('A comment needs a line of its own.');
      if (name.startsWith('+')) return;
      if (VERBS.some((verb) => verb === name)) throw new Error(`An event starts with a delay, as in "+0 ${name}".`);
      oneOf('setting', SETTINGS, name);
      if (words.length !== 2) throw new Error(`"${name}" takes one value.`);
      if (settings.has(name)) throw new Error(`"${name}" is set twice.`);
      settings.set(name, { value, line });
    });
  const setting = <T>(name: string, read: (value: string) => T): T | undefined => {
    const found = settings.get(name);
    return found && at(found.line, () => read(found.value));
  };
  const integer = (name: string, least: number, most?: number): number | undefined =>
    setting(name, (value) => integerOf(`"${name}"`, value, least, most));
  const required = (name: string, most: number): number => {
    if (!settings.has(name)) throw new Error(`${source}: The line "${name} N" is missing, with N from 1 to ${most}.`);
    return integer(name, 1, most)!;
  };
  const featureVersion = integer('feature-version', OLDEST_SERVED_VERSION, FEATURE_VERSION);
  const size = required('size', MAX_MEMBERS);
  const traitor = setting('traitor', (value) => oneOf('founder', [...HOST_NAMES.slice(0, size), 'none'], value));
  const setup = {
    ...(traitor !== undefined && { traitor }),
    ...(featureVersion !== undefined && { featureVersion }),
    seed: integer('seed', 1) ?? 1,
    mechanism: setting('mechanism', (value) => oneOf('mechanism', MECHANISMS, value)) ?? 'raft',
    size,
    state: setting('state', (value) => oneOf('state', STATE_KINDS, value)) ?? 'store',
    weight: integer('weight', 1) ?? 1,
    latencyMs: integer('latency', 0, 1000) ?? 0,
  };
  const breaks = setting('breaks', (value) => oneOf('promise', PROMISES, value));
  const names = { hosts: new Set([...HOST_NAMES.slice(0, setup.size), LEADER]), labels: new Set<string>() };
  const events = lines
    .filter(({ words: [first] }) => first!.startsWith('+'))
    .map(({ words, line }) => ({ ...at(line, () => parseEvent(words, names)), line }));
  return { setup, events, ...(breaks !== undefined && { breaks }) };
}

/** The hosts and copies that the earlier lines have created. */
interface Names {
  readonly hosts: Set<string>;
  readonly labels: Set<string>;
}

/** Also adds the names that the event creates. */
function parseEvent(words: readonly string[], names: Names): LifeEvent {
  const end = words.includes('@') ? words.indexOf('@') : words.length;
  const [delay = '', name = '', ...args] = words.slice(0, end);
  const afterMs = integerOf('The delay after "+"', delay.slice(1), 0, 600_000);
  const verb = oneOf('event', VERBS, name);
  const least = USAGES[verb].split(' ').filter((word) => /^\w/.test(word)).length;
  if (args.length < least || args.some((_, i) => kindOf(verb, i) === undefined))
    throw new Error(`The usage is "${`${verb} ${USAGES[verb]}`.trim()}".`);
  if (verb === 'copy') names.labels.add(args[0]!);
  for (const [i, text] of args.entries()) checkArgument(kindOf(verb, i)!, text, names);
  if (verb === 'add' || verb === 'replace') names.hosts.add(args.at(-1)!);
  if (verb === 'clone')
    for (const host of args[0] === LEADER ? [...names.hosts] : [args[0]!]) names.hosts.add(cloneOf(host));
  // A printed step may replace a member with a host that has the next free name.
  if (verb === 'follow-steps') for (const host of HOST_NAMES) names.hosts.add(host);
  if (end === words.length) return { afterMs, verb, args };

  const step = words.slice(end + 1).join(' ');
  checkStep(step);
  if (!isStepOfAnyHost(step) && !HOST_KINDS.includes(kindOf(verb, 0)))
    throw new Error(`"${verb}" names no host, so its step must be "change #N" or "flush #N".`);
  return { afterMs, verb, args, step };
}

function checkArgument(kind: string, text: string, { hosts, labels }: Names): unknown {
  switch (kind) {
    case 'MS':
      return integerOf(kind, text, 0, 60_000);
    case 'COUNT':
      return integerOf(kind, text, 1, 10_000);
    case 'MECHANISM':
      return oneOf('mechanism', MECHANISMS, text);
    case 'ATTACK':
      return oneOf('attack', ATTACKS, text);
    case 'LIE':
      return oneOf('lie', LIES, text);
    case 'SECONDS':
      return integerOf(kind, text, GOVERNANCE_RANGES.epochSeconds.min, GOVERNANCE_RANGES.epochSeconds.max);
    case 'STAKE':
      return integerOf(kind, text, 0, MAX_STAKE);
    case 'PART':
      return oneOf('part that differs', DIFFERENCES, text);
    case 'OFTEN':
      return oneOf('frequency', ['once', 'always'], text);
    case 'VERSIONS':
      return text.split(',').map((version) => integerOf(kind, version, 1, 64));
    case 'LABEL':
      return oneOf('earlier copy with the label', [...labels], text);
    case 'NAME':
      if (!/^[a-z]$/.test(text)) throw new Error(`The name of a host is a letter from a to z, not "${text}".`);
      return text;
    default:
      return oneOf('host', [...hosts], text);
  }
}
