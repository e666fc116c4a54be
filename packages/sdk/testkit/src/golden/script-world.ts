import { codes, toHex, HyperSyncError } from '@hypersync/base';
import {
  wantsClock,
  type Effects,
  type Guarantee,
  type Input,
  type MechanismPlugin,
  type Micros,
  type NodeId,
  type Outcome,
  type Persist,
  type Position,
  type Send,
  type Status,
} from '@hypersync/interface';
import { SignatureOracle } from '../simulator/environment/crypto.ts';
import { featuresAt, formatAt } from '../feature-version.ts';
import { ScriptNode } from './script-node.ts';

/** Message latency during the `run` command. */
const LATENCY: Micros = 1000;
/** Limit on the events per command, to stop a script that would never finish. */
const MAX_EVENTS = 2000;
const WALL_CLOCK_START: Micros = 1_700_000_000_000_000;
const CLOCK_ERROR: Micros = 1000;

interface Message<G extends Guarantee> {
  readonly from: ScriptNode<G>;
  readonly to: ScriptNode<G>;
  readonly bytes: Uint8Array;
  readonly at: Micros;
}

/** The level of output: everything, or only deliveries, outcomes and leadership changes. */
export type Detail = 'all' | 'outcomes';

/** The mechanism, members and settings of a script's `cluster` command. */
export interface ScriptWorldOptions<G extends Guarantee> {
  readonly plugin: MechanismPlugin<G>;
  readonly ids: readonly NodeId[];
  readonly config: Readonly<Record<string, unknown>>;
  readonly seed: number;
}

/**
 * The cluster behind a golden script. Messages and time advance only on command, and disks flush immediately unless
 * they are held. Every observable event is appended to the output.
 */
export class ScriptWorld<G extends Guarantee> {
  readonly nodes = new Map<NodeId, ScriptNode<G>>();
  readonly #options: ScriptWorldOptions<G>;
  readonly #oracle: SignatureOracle;
  readonly #lines: string[] = [];
  #inFlight: Message<G>[] = [];
  /** The partition group of each node. */
  #sides = new Map<NodeId, number>();
  /** The links that are cut, each named by its two sorted node ids. */
  readonly #cut = new Set<string>();
  now: Micros = 0;
  detail: Detail = 'all';

  constructor(options: ScriptWorldOptions<G>) {
    this.#options = options;
    this.#oracle = new SignatureOracle(options.seed, options.ids);
    for (const id of options.ids) this.nodes.set(id, new ScriptNode(id));
    for (const node of this.nodes.values()) this.start(node);
  }

  /** Returns and clears the output. */
  takeOutput(): string {
    return this.#lines.splice(0).join('\n');
  }

  print(line: string): void {
    this.#lines.push(line);
  }

  #printDetail(line: string): void {
    if (this.detail === 'all') this.print(`  ${line}`);
  }

  start(node: ScriptNode<G>): void {
    const { plugin, ids, config, seed } = this.#options;
    const members = ids.toSorted().map((id) => ({ id, weight: 1 }));
    const image = node.disk.image();
    node.runNumber++;
    const init = {
      self: node.id,
      members,
      epoch: 1,
      seed: seed * 1000 + [...this.nodes.keys()].indexOf(node.id) * 100 + node.runNumber,
      now: this.now,
      config,
      applied: node.applied,
      // A recorded trace pins the oldest rules, by which a plugin must still replay stored data.
      ...featuresAt(1),
      ...formatAt(plugin.descriptor),
    };
    node.mechanism = plugin.create(init, image);
    this.print(`${node.id} starts${image.size === 0 ? '' : ` from ${image.size} records, applied ${node.applied}`}`);
    this.#settle(node, []);
  }

  crash(node: ScriptNode<G>): void {
    node.crash();
    this.print(`${node.id} crashes`);
  }

  /** Passes an input from a script command to a node, and prints it at every level of detail. */
  ask(node: ScriptNode<G>, input: Input<G>, header: string): void {
    this.print(`${node.id} ${header}`);
    this.#passInput(node, input);
  }

  /** Steps a node, then processes the resulting flushes and signature operations. */
  #passInput(node: ScriptNode<G>, input: Input<G>): void {
    if (node.mechanism === null) this.#printDetail(`${node.id} is down`);
    else this.#settle(node, [input]);
  }

  #settle(node: ScriptNode<G>, inputs: readonly Input<G>[]): void {
    let batch = inputs;
    do {
      const clock = wantsClock(this.#options.plugin.descriptor) ? [this.#clock()] : [];
      if (clock.length > 0 || batch.length > 0)
        this.#perform(node, node.mechanism!.step(this.now, [...clock, ...batch]));
      if (!node.holdsDisk) this.#flush(node);
      batch = node.todo.splice(0);
    } while (batch.length > 0);
    this.#printRole(node, node.mechanism!.status());
  }

  #clock(): Input<G> {
    const time = WALL_CLOCK_START + this.now;
    return { t: 'clock', earliest: time - CLOCK_ERROR, latest: time + CLOCK_ERROR };
  }

  sync(node: ScriptNode<G>): void {
    if (node.mechanism === null) return;
    this.#flush(node);
    this.#settle(node, node.todo.splice(0));
  }

  #flush(node: ScriptNode<G>): void {
    if (!node.disk.beginFlush()) return;
    for (const token of node.disk.endFlush()) node.todo.push({ t: 'durable', token });
    const ready = node.gated.filter(({ after }) => after <= node.disk.durable);
    node.gated = node.gated.filter(({ after }) => after > node.disk.durable);
    for (const { send } of ready) this.#send(node, send);
  }

  /** Performs the effects in the order that `Effects` specifies. */
  #perform(node: ScriptNode<G>, effects: Effects<G>): void {
    for (const batch of effects.persist) this.#persist(node, batch);
    for (const send of effects.send) if (send.after === undefined) this.#send(node, send);
    for (const request of effects.crypto)
      node.todo.push(
        request.op === 'sign'
          ? { t: 'signed', token: request.token, signature: this.#oracle.sign(node.id, request.message) }
          : {
              t: 'verified',
              token: request.token,
              valid: this.#oracle.verify(request.signer, request.message, request.signature),
            },
      );
    this.#printResults(node, effects);
    for (const send of effects.send) {
      if (send.after === undefined) continue;
      if (send.after <= node.disk.durable) this.#send(node, send);
      else {
        node.gated.push({ after: send.after, send });
        if (node.holdsDisk)
          this.#printDetail(`holds back until its disk has flushed: to ${send.to}, ${this.#describe(send)}`);
      }
    }
  }

  #printResults(node: ScriptNode<G>, effects: Effects<G>): void {
    if (effects.install !== null) {
      node.applied = effects.install.index;
      this.print(
        `  ${node.id} installs a snapshot of index ${effects.install.index}: ${textOf(effects.install.state)}`,
      );
    }
    for (const { position, key, value } of effects.deliver) {
      if (position.class === 'total-order') node.applied = position.index;
      this.print(
        `  ${node.id} delivers ${formatPosition(position)}${key === '' ? '' : ` ${key} =`} ${shown(position, value)}`,
      );
    }
    for (const { ticket, outcome } of effects.resolve)
      this.print(`  ${node.id} answers #${ticket}: ${formatOutcome(outcome)}`);
    for (const { culprit, kind, provable } of effects.evidence)
      this.print(`  ${node.id} accuses ${culprit}: ${kind}${provable ? ', with proof' : ''}`);
    if (effects.sealed !== null)
      this.print(`  ${node.id} seals the epoch at ${formatPosition(effects.sealed.position)}`);
    if (effects.membership !== null) {
      const { voters, learners } = effects.membership;
      const also = learners.length === 0 ? '' : `, learners ${learners.join(' ')}`;
      this.print(`  ${node.id} counts with ${voters.map(({ id }) => id).join(' ')}${also}`);
    }
  }

  #persist(node: ScriptNode<G>, batch: Persist): void {
    node.disk.write(batch);
    const keys = batch.writes.map((write) => {
      if (write.op === 'put') return write.key;
      return write.op === 'delete' ? `-${write.key}` : `-${write.from}..${write.to}`;
    });
    this.#printDetail(`${node.id} writes ${keys.join(', ')}`);
  }

  #send(node: ScriptNode<G>, send: Send): void {
    const targets = [...this.nodes.values()].filter(
      (peer) => peer !== node && (send.to === 'all' || peer.id === send.to),
    );
    const lost = targets.filter((peer) => !this.#reaches(node.id, peer.id));
    const note = lost.length === 0 ? '' : `  (cut: ${lost.map(({ id }) => id).join(' ')})`;
    this.#printDetail(`${node.id} -> ${send.to}: ${this.#describe(send)}${note}`);
    for (const to of targets)
      if (!lost.includes(to)) this.#inFlight.push({ from: node, to, bytes: send.bytes, at: this.now + LATENCY });
  }

  #describe({ bytes }: { readonly bytes: Uint8Array }): string {
    return this.#options.plugin.describeMessage(bytes);
  }

  /** Prints a node's role, term and leader if they have changed. */
  #printRole(node: ScriptNode<G>, { role, leader, term }: Status<G>): void {
    const roleLine = `${role}, term ${term}${leader === null ? '' : `, leader ${leader}`}`;
    if (roleLine === node.roleLine) return;
    node.roleLine = roleLine;
    this.print(`  ${node.id} is ${roleLine}`);
  }

  /** Returns the messages in flight, oldest first, optionally for one link only. */
  inFlight(from: NodeId | null = null, to: NodeId | null = null): readonly Message<G>[] {
    return this.#inFlight.filter(
      (message) => (from === null || message.from.id === from) && (to === null || message.to.id === to),
    );
  }

  describeMessage({ from, to, bytes }: Message<G>): string {
    return `${from.id} -> ${to.id}: ${this.#describe({ bytes })}`;
  }

  drop(messages: readonly Message<G>[]): void {
    this.#inFlight = this.#inFlight.filter((message) => !messages.includes(message));
  }

  deliver(message: Message<G>): void {
    this.drop([message]);
    const { from, to, bytes } = message;
    if (this.detail === 'all') this.print(`${to.id} gets from ${from.id}: ${this.#describe({ bytes })}`);
    this.#passInput(to, { t: 'message', from: from.id, bytes });
  }

  /** Delivers messages until none is in flight, without advancing time. */
  deliverAll(): void {
    for (let events = 0; this.#inFlight.length > 0; events++) {
      if (events === MAX_EVENTS)
        throw new HyperSyncError(
          codes.invalidSimulationOptions,
          `Messages are still in flight after ${events} deliveries.`,
        );
      this.deliver(this.#inFlight[0]!);
    }
  }

  /** Partitions the network, so that nodes can reach only their own group. */
  partition(groups: readonly (readonly NodeId[])[]): void {
    this.#sides = new Map(groups.flatMap((group, side) => group.map((id) => [id, side] as const)));
    this.#dropUnreachable();
  }

  /** Cuts the link between two nodes in both directions. */
  cut(a: NodeId, b: NodeId): void {
    this.#cut.add(linkName(a, b));
    this.#dropUnreachable();
  }

  heal(): void {
    this.#sides.clear();
    this.#cut.clear();
  }

  #reaches(a: NodeId, b: NodeId): boolean {
    return this.#sides.get(a) === this.#sides.get(b) && !this.#cut.has(linkName(a, b));
  }

  #dropUnreachable(): void {
    this.#inFlight = this.#inFlight.filter(({ from, to }) => this.#reaches(from.id, to.id));
  }

  /** Advances time and fires timers. If `delivering` is true, it also delivers messages. */
  advance(micros: Micros, delivering: boolean): void {
    const end = this.now + micros;
    for (let events = 0; ; events++) {
      if (events === MAX_EVENTS)
        throw new HyperSyncError(
          codes.invalidSimulationOptions,
          `The command caused more than ${events} events in ${micros} us.`,
        );
      const timer = this.#nextTimer();
      const message = delivering ? this.#inFlight[0] : undefined;
      const next = Math.min(timer?.at ?? Number.POSITIVE_INFINITY, message?.at ?? Number.POSITIVE_INFINITY);
      if (next > end) break;
      this.now = Math.max(this.now, next);
      if (message !== undefined && message.at <= next) this.deliver(message);
      else this.#fire(timer!.node);
    }
    this.now = end;
  }

  #fire(node: ScriptNode<G>): void {
    if (this.detail === 'all') this.print(`${node.id}'s time is up, at ${this.now / 1000} ms`);
    this.#passInput(node, { t: 'time' });
  }

  #nextTimer(): { readonly at: Micros; readonly node: ScriptNode<G> } | null {
    let first: { at: Micros; node: ScriptNode<G> } | null = null;
    for (const node of this.nodes.values()) {
      const at = node.mechanism?.nextDeadline() ?? null;
      if (at !== null && (first === null || at < first.at)) first = { at, node };
    }
    return first;
  }
}

/** Formats bytes as quoted text if they are printable ASCII, and otherwise as hex. Long values are truncated. */
export function textOf(bytes: Uint8Array): string {
  const text = Buffer.from(bytes).toString();
  const isText = /^[\x20-\x7e]*$/.test(text);
  const shown = isText ? JSON.stringify(text) : `0x${toHex(bytes)}`;
  return shown.length > 60 ? `${shown.slice(0, 60)}... (${bytes.length} bytes)` : shown;
}

/** Formats a value. Approximate agreement delivers coordinates as big-endian doubles. */
function shown(position: Position, value: Uint8Array): string {
  if (position.class !== 'approximate' || value.length % 8 !== 0) return textOf(value);
  const view = new DataView(value.buffer, value.byteOffset, value.length);
  const coordinates = Array.from({ length: value.length / 8 }, (_, i) => view.getFloat64(8 * i));
  return `[${coordinates.map((coordinate) => Number(coordinate.toFixed(6))).join(', ')}]`;
}

function formatPosition(position: Position): string {
  switch (position.class) {
    case 'total-order':
      return String(position.index);
    case 'register':
      return `${position.key}@${position.ts}.${position.writer}`;
    case 'causal':
      return `${position.dot.node}:${position.dot.counter}`;
    case 'convergent':
      return position.root === '' ? 'convergent' : position.root.slice(0, 12);
    case 'approximate':
      return `agreement ${position.round}`;
  }
}

function formatOutcome(outcome: Outcome): string {
  switch (outcome.kind) {
    case 'committed':
      return `committed at ${formatPosition(outcome.position)}`;
    case 'values':
      return `${outcome.values.length === 0 ? 'nothing' : outcome.values.map((value) => shown(outcome.position, value)).join(', ')} as of ${formatPosition(outcome.position)}`;
    case 'result':
      return `${outcome.result.type} done at ${formatPosition(outcome.position)}`;
    case 'unknown':
      return 'unknown';
    case 'rejected':
      return `rejected, ${outcome.reason}${outcome.hint === null ? '' : `, ask ${outcome.hint}`}`;
  }
}

function linkName(a: NodeId, b: NodeId): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`;
}
