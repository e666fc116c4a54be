import { codes, HyperSyncError } from '@hypersync/base';
import { parseDuration } from '@hypersync/base/duration';
import type { Guarantee, MechanismPlugin, Micros, NodeId, Op, ReadLevel } from '@hypersync/interface';
import type { ScriptNode } from './script-node.ts';
import { ScriptWorld } from './script-world.ts';

/** The mechanism that golden scripts run against. */
export interface GoldenOptions<G extends Guarantee> {
  readonly plugin: MechanismPlugin<G>;
  /** The base configuration. Settings given to the `cluster` command override it. */
  readonly config?: Readonly<Record<string, unknown>>;
  /**
   * Builds the operation for a `propose` command with mechanism-specific arguments, such as a CRDT mutation. Return
   * null to use the standard syntax.
   */
  readonly operation?: (words: readonly string[]) => Op<G> | null;
}

type Command<G extends Guarantee> = (session: Session<G>, words: readonly string[]) => void;

/** The state of one running script: its cluster and its request counters. */
export class Session<G extends Guarantee> {
  readonly options: GoldenOptions<G>;
  world: ScriptWorld<G> | null = null;
  #tickets = 0;
  #sequence = 0;

  constructor(options: GoldenOptions<G>) {
    this.options = options;
  }

  get cluster(): ScriptWorld<G> {
    return this.world ?? fail('The script must begin with a cluster command, such as `cluster n1 n2 n3`.');
  }

  node(id: string | undefined): ScriptNode<G> {
    const { nodes } = this.cluster;
    return (
      nodes.get(id ?? '') ?? fail(`There is no node "${id ?? ''}". The nodes are ${[...nodes.keys()].join(', ')}.`)
    );
  }

  ticket(): number {
    return ++this.#tickets;
  }

  sequence(): number {
    return ++this.#sequence;
  }

  /** Runs one command and returns its output. */
  run(words: readonly string[]): string {
    const [name = '', ...rest] = words;
    const command = (COMMANDS as Readonly<Record<string, Command<G>>>)[name];
    if (command === undefined)
      fail(`There is no command "${name}". The commands are ${Object.keys(COMMANDS).join(', ')}.`);
    command(this, rest);
    return this.world?.takeOutput() ?? '';
  }
}

const COMMANDS = {
  /** `cluster n1 n2 n3 [seed=7] [key=value ...]`: Creates the nodes with the given settings. */
  cluster<G extends Guarantee>(session: Session<G>, words: readonly string[]) {
    const ids = words.filter((word) => !word.includes('='));
    const settings = Object.fromEntries(words.filter((word) => word.includes('=')).map(settingOf));
    const { seed = 1, ...config } = settings;
    const { plugin } = session.options;
    const all = { ...session.options.config, ...config };
    const problems = plugin.validateConfig(all, ids.length);
    if (ids.length === 0 || problems.length > 0)
      fail(`The cluster has no nodes or an invalid configuration: ${JSON.stringify(problems)}`);
    session.world = new ScriptWorld({ plugin, ids, config: all, seed: Number(seed) });
  },

  /** `propose n1 "a"`, `propose n1 write k "a"`, `propose n1 input 1.5,2`. */
  propose<G extends Guarantee>(session: Session<G>, [id, ...words]: readonly string[]) {
    const node = session.node(id);
    const ticket = session.ticket();
    const op = session.options.operation?.(words) ?? (operationOf(session.options.plugin, words) as Op<G>);
    const input = { t: 'propose', ticket, op, session: 1, sequence: session.sequence() } as const;
    session.cluster.ask(node, input, `is asked #${ticket}: ${words.join(' ')}`);
  },

  /** `read n1 [level] [key]`. */
  read<G extends Guarantee>(session: Session<G>, [id, level = '', key = '']: readonly string[]) {
    const node = session.node(id);
    const ticket = session.ticket();
    const asked = level === '' ? session.options.plugin.descriptor.reads[0] : (level as ReadLevel);
    if (asked === undefined) fail('This mechanism does not support reads.');
    const input = { t: 'read', ticket, level: asked, key } as const;
    session.cluster.ask(node, input, `is asked #${ticket}: read ${asked} ${key}`.trimEnd());
  },

  /** `deliver n1->n2 [count]`: Delivers the oldest messages on a link, by default one. */
  deliver<G extends Guarantee>(session: Session<G>, [link, count = '1']: readonly string[]) {
    const messages = session.cluster.inFlight(...linkOf(session, link)).slice(0, countOf(count));
    if (messages.length === 0) session.cluster.print('nothing is under way there');
    for (const message of messages) session.cluster.deliver(message);
  },

  'deliver-all': <G extends Guarantee>(session: Session<G>) => session.cluster.deliverAll(),

  /** `drop n1->n2 [count]`: Drops the oldest messages on a link, by default all. */
  drop<G extends Guarantee>(session: Session<G>, [link, count]: readonly string[]) {
    const messages = session.cluster.inFlight(...linkOf(session, link));
    const lost = messages.slice(0, count === undefined ? messages.length : countOf(count));
    for (const message of lost) session.cluster.print(`lost: ${session.cluster.describeMessage(message)}`);
    session.cluster.drop(lost);
  },

  /** `pending`: Lists the messages in flight. */
  pending<G extends Guarantee>(session: Session<G>) {
    for (const message of session.cluster.inFlight()) session.cluster.print(session.cluster.describeMessage(message));
  },

  /** `advance 150ms`: Advances time and fires timers, without delivering messages. */
  advance: <G extends Guarantee>(session: Session<G>, [time]: readonly string[]) =>
    session.cluster.advance(timeOf(time), false),

  /** `run 500ms`: Advances time, fires timers and delivers messages with a latency of 1 ms. */
  run: <G extends Guarantee>(session: Session<G>, [time]: readonly string[]) =>
    session.cluster.advance(timeOf(time), true),

  crash: <G extends Guarantee>(session: Session<G>, ids: readonly string[]) => {
    for (const id of ids) session.cluster.crash(session.node(id));
  },

  restart: <G extends Guarantee>(session: Session<G>, ids: readonly string[]) => {
    for (const id of ids) session.cluster.start(session.node(id));
  },

  /** `partition n1 | n2 n3`: Partitions the network, and drops the messages in flight between the groups. */
  partition<G extends Guarantee>(session: Session<G>, words: readonly string[]) {
    const groups = words
      .join(' ')
      .split('|')
      .map((group) => group.trim().split(' '));
    for (const id of groups.flat()) session.node(id);
    const left = [...session.cluster.nodes.keys()].filter((id) => !groups.flat().includes(id));
    session.cluster.partition(left.length === 0 ? groups : [...groups, left]);
  },

  /** `cut n1 n3`: Cuts the link between two nodes in both directions. */
  cut<G extends Guarantee>(session: Session<G>, [a, b]: readonly string[]) {
    session.cluster.cut(session.node(a).id, session.node(b).id);
  },

  heal: <G extends Guarantee>(session: Session<G>) => session.cluster.heal(),

  /** `hold-disk n1`: Leaves the node's writes unflushed until `sync n1`. */
  'hold-disk': <G extends Guarantee>(session: Session<G>, [id]: readonly string[]) => {
    session.node(id).holdsDisk = true;
  },

  sync<G extends Guarantee>(session: Session<G>, [id]: readonly string[]) {
    const node = session.node(id);
    node.holdsDisk = false;
    session.cluster.sync(node);
  },

  /** `compact n1 "state"`: Passes the application's snapshot at its last applied index. */
  compact<G extends Guarantee>(session: Session<G>, [id, state = '']: readonly string[]) {
    const node = session.node(id);
    const input = { t: 'compact', index: node.applied, state: Buffer.from(state) } as const;
    session.cluster.ask(node, input, `may forget what is before ${node.applied}`);
  },

  /** `transfer n1 n2`: Asks n1 to transfer leadership to n2. */
  transfer<G extends Guarantee>(session: Session<G>, [id, to]: readonly string[]) {
    const node = session.node(id);
    const ticket = session.ticket();
    const input = { t: 'transfer', ticket, to: to === undefined ? null : session.node(to).id } as const;
    session.cluster.ask(node, input, `is asked #${ticket}: hand over leadership${to === undefined ? '' : ` to ${to}`}`);
  },

  /** `reconfigure n1 n1 n2 n4`: Asks the first node to make the remaining nodes the voters. */
  reconfigure<G extends Guarantee>(session: Session<G>, [id, ...voters]: readonly string[]) {
    const node = session.node(id);
    const ticket = session.ticket();
    const membership = { voters: voters.toSorted().map((voter) => ({ id: voter, weight: 1 })), learners: [] };
    session.cluster.ask(
      node,
      { t: 'reconfigure', ticket, membership },
      `is asked #${ticket}: voters ${voters.join(' ')}`,
    );
  },

  /** `stop n1`: Asks the node to end the epoch. */
  stop<G extends Guarantee>(session: Session<G>, [id]: readonly string[]) {
    const node = session.node(id);
    const ticket = session.ticket();
    const sign = { nextEpoch: 2, metadata: new Uint8Array(0) };
    session.cluster.ask(node, { t: 'stop', ticket, sign }, `is asked #${ticket}: end the epoch`);
  },

  /** `suspect n1 n2 [phi]`: Reports to n1 that its failure detector suspects n2. */
  suspect<G extends Guarantee>(session: Session<G>, [id, peer, phi = '12']: readonly string[]) {
    const node = session.node(id);
    const about = session.node(peer).id;
    session.cluster.ask(node, { t: 'suspicion', node: about, phi: Number(phi) }, `suspects ${about}: phi ${phi}`);
  },

  /** `show outcomes`: Omits messages and writes from the output until `show all`. */
  show<G extends Guarantee>(session: Session<G>, [detail]: readonly string[]) {
    if (detail !== 'all' && detail !== 'outcomes') fail('The show command takes "all" or "outcomes".');
    session.cluster.detail = detail;
  },

  /** `status [n1 ...]`: Prints the status of the given nodes, by default all. */
  status<G extends Guarantee>(session: Session<G>, ids: readonly string[]) {
    const chosen = ids.length === 0 ? [...session.cluster.nodes.keys()] : ids;
    for (const id of chosen) session.cluster.print(statusOf(session.node(id)));
  },
} as const;

function statusOf<G extends Guarantee>({ id, mechanism }: ScriptNode<G>): string {
  if (mechanism === null) return `${id}: down`;
  const { role, leader, term, ready, detail } = mechanism.status();
  const numbers = Object.entries(detail)
    .filter(([, value]) => value !== '')
    .map(([key, value]) => `${key} ${value}`);
  return `${id}: ${role}, term ${term}, leader ${leader ?? 'none'}${ready ? '' : ', not ready'}; ${numbers.join(', ')}`;
}

function operationOf({ descriptor }: MechanismPlugin, words: readonly string[]): Op {
  const kinds: readonly string[] = descriptor.operations;
  const [first = ''] = words;
  const named = kinds.includes(first) && words.length > 1;
  const kind = named ? first : kinds[0]!;
  const rest = named ? words.slice(1) : words;
  const value = Buffer.from(rest.at(-1) ?? '');
  const key = rest[0] ?? '';
  switch (kind) {
    case 'append':
    case 'publish':
      return { kind, value };
    case 'write':
      return { kind, key, value };
    case 'put':
      return descriptor.guarantee === 'causal' ? { kind, key, value, context: null } : { kind, key, value };
    case 'delete':
      return { kind, key };
    case 'input':
      return { kind, value: (rest[0] ?? '').split(',').map(Number) };
    default:
      return fail(`Proposing a "${kind}" operation requires the \`operation\` option.`);
  }
}

function settingOf(word: string): readonly [string, number | string | boolean] {
  const at = word.indexOf('=');
  return [word.slice(0, at), parseValue(word.slice(at + 1))];
}

function parseValue(text: string): number | string | boolean {
  if (/^-?\d+(\.\d+)?$/.test(text)) return Number(text);
  return text === 'true' || text === 'false' ? text === 'true' : text;
}

function linkOf<G extends Guarantee>(session: Session<G>, word = ''): readonly [NodeId, NodeId] {
  const match = /^(.+)->(.+)$/.exec(word);
  if (match === null) return fail(`"${word}" is not a link. Use the form n1->n2.`);
  return [session.node(match[1]).id, session.node(match[2]).id];
}

function countOf(word: string): number {
  return /^\d+$/.test(word) ? Number(word) : fail(`"${word}" is not a number.`);
}

function timeOf(word = ''): Micros {
  const ms = parseDuration(word);
  if (ms === null) return fail(`"${word}" is not a duration. Use a form such as 150ms.`);
  return Math.round(ms * 1000);
}

function fail(what: string): never {
  throw new HyperSyncError(codes.invalidSimulationOptions, what);
}
