/** @file The text form of a life: a cluster's setup and a list of events. README.md describes the format. */
import { FEATURE_VERSION } from '../../packages/runtime/host/src/epoch/epoch.ts';
import { MECHANISMS } from '../world/mechanisms.ts';
import { PROMISES, type Promised } from './judge/violation.ts';

/** `store` is the built-in state. The others are an application's state machine, with small or streamed snapshots. */
export const STATE_KINDS = ['store', 'inline', 'streamed'] as const;

export interface Setup {
  /** Determines every delay, and what the clients do. */
  readonly seed: number;
  readonly mechanism: string;
  /** The number of founders. Their names are the first letters of the alphabet. */
  readonly size: number;
  readonly featureVersion: number;
  readonly state: (typeof STATE_KINDS)[number];
  /** The weight of the last founder. All other members have weight 1. */
  readonly weight: number;
  /** The one-way delay between any two hosts. */
  readonly latencyMs: number;
}

/** Each kind of event, with the least and the greatest number of its arguments. */
const ARGUMENTS = {
  crash: [1, 9],
  'power-cut': [1, 9],
  stop: [1, 1],
  start: [1, 9],
  partition: [1, 9],
  drop: [2, 2],
  reset: [2, 2],
  slow: [3, 3],
  throttle: [2, 2],
  heal: [0, 0],
  replay: [0, 0],
  'hang-disk': [1, 1],
  'fill-disk': [1, 1],
  'mend-disk': [1, 1],
  'damage-log': [1, 1],
  'damage-state': [1, 1],
  'lose-disk': [1, 1],
  'rebuild-host': [1, 1],
  'lose-all-but': [1, 1],
  copy: [1, 1],
  'old-disk': [2, 2],
  'old-host': [2, 2],
  clone: [2, 2],
  add: [2, 2],
  remove: [2, 2],
  retire: [1, 1],
  migrate: [2, 3],
  configure: [1, 1],
  raise: [1, 1],
  backup: [1, 1],
  restore: [1, 1],
  recover: [1, 2],
  'rebuild-cluster': [0, 0],
  'follow-steps': [0, 0],
  write: [2, 2],
  'await-ready': [1, 9],
  'await-commands': [0, 0],
  probe: [0, 0],
} as const;

export type Verb = keyof typeof ARGUMENTS;

export const VERBS = Object.keys(ARGUMENTS) as readonly Verb[];

export interface LifeEvent {
  /** The time since the previous event. With a step, it is the longest wait for that step. */
  readonly afterMs: number;
  readonly verb: Verb;
  readonly args: readonly string[];
  /** The step of a node at which the event happens; see steps.ts. */
  readonly step?: string;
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
    `feature-version ${setup.featureVersion}`,
    ...(setup.state === 'store' ? [] : [`state ${setup.state}`]),
    ...(setup.weight === 1 ? [] : [`weight ${setup.weight}`]),
    ...(setup.latencyMs === 0 ? [] : [`latency ${setup.latencyMs}`]),
    ...(breaks === undefined ? [] : [`breaks ${breaks}`]),
  ];
  return `${head.join('\n')}\n\n${events.map((event) => `${formatEvent(event)}\n`).join('')}`;
}

const SETTINGS = ['seed', 'mechanism', 'size', 'feature-version', 'state', 'weight', 'latency', 'breaks'];

/** Throws an error that names `source` and the line or setting which is wrong. */
export function parseScript(text: string, source: string): Script {
  const settings = new Map<string, string>();
  const events: LifeEvent[] = [];
  for (const [index, raw] of text.split('\n').entries()) {
    const line = raw.trim();
    if (line === '' || line.startsWith('#')) continue;
    const [name = '', ...values] = line.split(/\s+/);
    if (name.startsWith('+')) events.push(parseEvent(line, `${source}:${index + 1}`));
    else if (SETTINGS.includes(name) && values.length === 1) settings.set(name, values[0]!);
    else throw new Error(`${source}:${index + 1}: "${line}" is neither an event nor a setting with one value.`);
  }
  const count = (name: string, fallback?: number, most = 2 ** 32 - 1): number => {
    const value = Number(settings.get(name) ?? fallback);
    if (!Number.isInteger(value) || value < 1 || value > most)
      throw new Error(`${source}: "${name}" needs an integer from 1 to ${most}.`);
    return value;
  };
  const oneOf = <T extends string>(name: string, allowed: readonly T[]): T | undefined => {
    const found = allowed.find((value) => value === settings.get(name));
    if (found === undefined && settings.has(name))
      throw new Error(`${source}: "${name}" must be one of ${allowed.join(', ')}.`);
    return found;
  };
  const setup = {
    seed: count('seed', 1),
    mechanism: oneOf('mechanism', MECHANISMS) ?? 'raft',
    size: count('size', undefined, MAX_MEMBERS),
    featureVersion: count('feature-version', undefined, FEATURE_VERSION),
    state: oneOf('state', STATE_KINDS) ?? 'store',
    weight: count('weight', 1),
    latencyMs: settings.has('latency') ? count('latency', undefined, 1000) : 0,
  };
  const breaks = oneOf('breaks', PROMISES);
  return { setup, events, ...(breaks !== undefined && { breaks }) };
}

function parseEvent(line: string, place: string): LifeEvent {
  const [action = '', step] = line.split(/\s+@\s+/);
  const [delay = '', name, ...args] = action.split(/\s+/);
  const verb = VERBS.find((one) => one === name);
  if (!/^\+\d{1,7}$/.test(delay)) throw new Error(`${place}: "${delay}" is not a delay in ms, such as +250.`);
  if (verb === undefined) throw new Error(`${place}: there is no event "${name ?? ''}".`);
  const [least, most] = ARGUMENTS[verb];
  if (args.length < least || args.length > most)
    throw new Error(`${place}: "${verb}" takes ${least === most ? least : `${least} to ${most}`} arguments.`);
  return { afterMs: Number(delay), verb, args, ...(step !== undefined && { step }) };
}
