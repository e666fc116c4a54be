import type { JsonValue } from '@hypersync/base';
import {
  ATTACKERS,
  FAULT_KINDS,
  STATE_CHECKS,
  type AttackerName,
  type FaultPlan,
  type SimulationOptions,
  type StateCheck,
} from '@hypersync/testkit/consensus';

/** One test of a mechanism. `file` is relative to its package, and `name` is a part of the test's title. */
export interface DirectedTest {
  readonly file: string;
  readonly name: string;
}

/** The `run` key of a planted bug. It narrows the search by overriding the mechanism's simulation options. */
export interface RunOverrides {
  readonly nodes?: number;
  readonly members?: readonly { readonly id: string; readonly weight: number }[];
  readonly config?: Readonly<Record<string, unknown>>;
  /** Attacker names. `own` is the mechanism's `ownAttacker`. */
  readonly attackers?: readonly (AttackerName | 'own' | 'misreporting')[];
  readonly faults?: FaultPlan | 'swarm' | 'none';
  readonly duration?: number;
  readonly recoverWithin?: number;
  readonly latency?: readonly [number, number];
  readonly diskLatency?: readonly [number, number];
  readonly workload?: NonNullable<SimulationOptions['workload']>;
  readonly seal?: boolean;
  /** Runs the explorer on this scenario instead of simulating seeds. */
  readonly explorer?: {
    readonly nodes: number;
    readonly budget?: Readonly<Record<string, number>>;
    readonly proposers?: readonly number[];
    readonly timers?: readonly number[];
    readonly atOnce?: readonly string[];
    readonly order?: 'any' | 'links' | 'prompt';
    readonly maxStates?: number;
  };
  /** Runs this state check instead of simulating seeds. */
  readonly check?: StateCheck;
  /** Runs this test instead of simulating seeds. */
  readonly test?: DirectedTest;
}

type Complain = (text: string) => void;
type Rule = (value: JsonValue) => string | null;

const whole = (least: number): Rule => {
  return (value) =>
    typeof value === 'number' && Number.isSafeInteger(value) && value >= least
      ? null
      : `an integer of at least ${least}`;
};
const pair: Rule = (value) =>
  Array.isArray(value) && value.length === 2 && value.every((one) => whole(0)(one) === null)
    ? null
    : 'two non-negative integers [min, max]';
const oneOf = (names: readonly string[]): Rule => {
  return (value) => (typeof value === 'string' && names.includes(value) ? null : `one of ${names.join(', ')}`);
};
const isMapping = (value: JsonValue): value is Readonly<Record<string, JsonValue>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const listOf = (rule: Rule): Rule => {
  return (value) => {
    if (!Array.isArray(value) || value.length === 0) return 'a non-empty list';
    const bad = value.map(rule).find((problem) => problem !== null);
    return bad === undefined ? null : `a list of: ${bad}`;
  };
};
const mapping = (rules: Readonly<Record<string, Rule>>): Rule => {
  return (value) => {
    if (!isMapping(value)) return `a mapping with ${Object.keys(rules).join(', ')}`;
    for (const [key, one] of Object.entries(value)) {
      const rule = Object.hasOwn(rules, key) ? rules[key] : undefined;
      if (rule === undefined) return `a mapping with ${Object.keys(rules).join(', ')} (not "${key}")`;
      const problem = rule(one);
      if (problem !== null) return `a mapping whose "${key}" is ${problem}`;
    }
    return null;
  };
};
const number: Rule = (value) => (typeof value === 'number' && value >= 0 ? null : 'a non-negative number');
const anyMapping: Rule = (value) => (isMapping(value) ? null : 'a mapping');
const flag: Rule = (value) => (typeof value === 'boolean' ? null : 'true or false');
const faults: Rule = (value) =>
  value === 'swarm' || value === 'none'
    ? null
    : mapping(Object.fromEntries(FAULT_KINDS.map((kind) => [kind, number])))(value);
const text: Rule = (value) => (typeof value === 'string' && value !== '' ? null : 'a non-empty string');
const directedTest: Rule = (value) =>
  isMapping(value) && 'file' in value && 'name' in value
    ? mapping({ file: text, name: text })(value)
    : 'a mapping with both file and name';

const RULES: Readonly<Record<keyof RunOverrides, Rule>> = {
  nodes: whole(1),
  members: listOf(mapping({ id: (value) => (typeof value === 'string' ? null : 'a string'), weight: whole(1) })),
  config: anyMapping,
  attackers: listOf(oneOf([...Object.keys(ATTACKERS), 'own', 'misreporting'])),
  faults,
  duration: whole(1000),
  recoverWithin: whole(1000),
  latency: pair,
  diskLatency: pair,
  workload: mapping({
    clients: whole(0),
    keys: whole(1),
    think: pair,
    readPercent: whole(0),
    timeout: whole(1),
    valueBytes: whole(12),
    maxOperations: whole(0),
  }),
  seal: flag,
  explorer: mapping({
    nodes: whole(1),
    budget: mapping({
      proposals: whole(0),
      timeouts: whole(0),
      crashes: whole(0),
      losses: whole(0),
      reads: whole(0),
      stops: whole(0),
      mutes: whole(0),
      late: whole(0),
      lies: whole(0),
    }),
    proposers: listOf(whole(0)),
    timers: listOf(whole(0)),
    atOnce: listOf((value) => (typeof value === 'string' ? null : 'a string')),
    order: oneOf(['any', 'links', 'prompt']),
    maxStates: whole(1),
  }),
  check: oneOf(STATE_CHECKS),
  test: directedTest,
};

/** Validates the `run` key, calling `complain` for each problem. The result is valid only if there was none. */
export function parseRun(value: JsonValue, complain: Complain): RunOverrides {
  if (!isMapping(value)) {
    complain('"run" must be a mapping.');
    return {};
  }
  for (const [key, one] of Object.entries(value)) {
    if (!Object.hasOwn(RULES, key)) {
      complain(`"run" has no key "${key}". Valid keys are ${Object.keys(RULES).join(', ')}.`);
      continue;
    }
    const problem = RULES[key as keyof RunOverrides](one);
    if (problem !== null) complain(`"run.${key}" must be ${problem}.`);
  }
  if (value['nodes'] !== undefined && value['members'] !== undefined)
    complain('"run" must not set both nodes and members.');
  return value;
}
