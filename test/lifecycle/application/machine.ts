/** @file The application of a life: its state machine, and the commands that its clients send. */
import { crc32 } from 'node:zlib';
import { toUtf8 } from '@hypersync/base';
import type { KeyedValues } from '@hypersync/interface';
import {
  Application as Guard,
  type CommandContext,
  type Proposal,
  type RulesContext,
  type StateMachine,
} from '@hypersync/state';
import { namesApplication } from '../../../packages/runtime/host/src/epoch/features.ts';
import type { Node } from '../../../packages/runtime/host/src/node/node.ts';
import type { Promised } from '../judge/violation.ts';

const CHUNK_BYTES = 256;

/** The key that only a wrong state has. Its value is a mark. */
export const WRONG_KEY = '~wrong';

/** Matches what a wrong state or result carries. The group is the host on which it arose. */
export const MARK = /<wrong (\w+)>/;

/** `state` is silent, while `both` also shows in every later result. */
export const DIFFERENCES = ['state', 'result', 'both'] as const;

export type Mistake = 'throw' | (typeof DIFFERENCES)[number];

/** A command, with the fingerprints of the state around it. The one after it is also its result. */
export interface Applied extends CommandContext {
  readonly text: string;
  readonly before: string;
  readonly after: string;
}

/** The process in which a state machine runs. It decides on mistakes, and reports to the oracles. */
export interface Surroundings {
  readonly host: string;
  mistakeAt(position: CommandContext): Mistake | null;
  applied(command: Applied): void;
  /** Called when the whole state has been replaced with a wrong one. */
  tookWrongState(mark: string): void;
  /** Called when the node breaks the contract of a state machine. */
  misused(promise: Promised, how: string): void;
}

type Saved = readonly [version: number, count: number, chain: number, entries: readonly [string, string][]];

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
const bytesOf = (text: string): Uint8Array => Buffer.from(text, 'latin1');
const digestOf = (key: string, value: string | undefined): number =>
  value === undefined || key === WRONG_KEY ? 0 : crc32(value, crc32(key));

/** Holds keys, and a checksum of all its commands. Each version of the rules computes that checksum in another way. */
export class Application implements StateMachine {
  readonly ruleVersions: readonly number[];
  surroundings: Surroundings;
  #keys = new Map<string, string>();
  #keysDigest = 0;
  #count = 0;
  #chain = 0;
  /** Whether `apply` has thrown halfway since the state was last replaced. */
  #isTorn = false;

  constructor(ruleVersions: readonly number[], surroundings: Surroundings) {
    this.ruleVersions = ruleVersions;
    this.surroundings = surroundings;
  }

  /** Stands for the whole state but its mark. */
  get fingerprint(): string {
    return `${this.#count}/${this.#chain}/${this.#keysDigest}`;
  }

  get isWrong(): boolean {
    return this.#keys.has(WRONG_KEY);
  }

  apply(command: Uint8Array, context: CommandContext): Uint8Array {
    this.#checkCall('apply', context);
    const [before, mistake] = [this.fingerprint, this.surroundings.mistakeAt(context)];
    this.#count++;
    if (mistake === 'throw') {
      this.#isTorn = true;
      throw new Error('a planned mistake');
    }
    this.#chain = crc32(command, (this.#chain + context.version) >>> 0);
    const [text = '', ownKey] = context.key === null ? textOf(command).split('\n') : [textOf(command)];
    const key = context.key ?? (ownKey === undefined ? null : Buffer.from(ownKey, 'latin1').toString());
    if (key !== null) this.#set(key, text === '' ? undefined : text);
    const after = this.fingerprint;
    this.surroundings.applied({ ...context, text, before, after });

    const mark = `<wrong ${this.surroundings.host}>`;
    if (mistake === 'state' || mistake === 'both') this.#set(WRONG_KEY, `${mark} ${mistake}`);
    const stored = this.#keys.get(WRONG_KEY);
    return bytesOf(after + (mistake === 'result' ? mark : stored?.endsWith('both') === true ? stored : ''));
  }

  /** A wrong state adds its mark to every answer. */
  read(key: string, context: RulesContext): readonly Uint8Array[] {
    this.#checkCall('read', context);
    return [this.#keys.get(key), this.#keys.get(WRONG_KEY)].filter((text) => text !== undefined).map(bytesOf);
  }

  snapshot(context: RulesContext): Uint8Array {
    this.#checkCall('snapshot', context);
    return toUtf8(JSON.stringify([context.version, this.#count, this.#chain, this.#sorted()] satisfies Saved));
  }

  restore(snapshot: Uint8Array, context: RulesContext): void {
    const [version, count, chain, entries] = JSON.parse(Buffer.from(snapshot).toString()) as Saved;
    this.#replace(count, chain, entries);
    this.#checkCall('restore', context);
    if (version !== context.version)
      this.surroundings.misused(
        'one-version',
        `restores a snapshot of version ${version} as one of ${context.version}`,
      );
  }

  entries(): readonly KeyedValues[] {
    this.#checkCall('entries');
    return this.#sorted().map(([key, value]) => ({ key, values: [bytesOf(value)] }));
  }

  load(entries: readonly KeyedValues[]): void {
    const last = entries.flatMap(({ key, values }) => values.slice(-1).map((value) => [key, textOf(value)] as const));
    this.#replace(0, 0, last);
  }

  #replace(count: number, chain: number, entries: readonly (readonly [string, string])[]): void {
    [this.#keys, this.#keysDigest, this.#count, this.#chain] = [new Map(), 0, count, chain];
    this.#isTorn = false;
    for (const [key, value] of entries) this.#set(key, value);
    if (this.isWrong) this.surroundings.tookWrongState(this.#keys.get(WRONG_KEY)!);
  }

  #set(key: string, value: string | undefined): void {
    this.#keysDigest ^= digestOf(key, this.#keys.get(key)) ^ digestOf(key, value);
    if (value === undefined) this.#keys.delete(key);
    else this.#keys.set(key, value);
  }

  #sorted(): [string, string][] {
    return [...this.#keys].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  #checkCall(method: string, context?: RulesContext): void {
    if (this.#isTorn)
      this.surroundings.misused('right-state', `calls ${method}() after an exception, without a restore`);
    if (context !== undefined && !this.ruleVersions.includes(context.version))
      this.surroundings.misused(
        'one-version',
        `calls ${method}() under version ${context.version}, which its code lacks`,
      );
  }
}

export class StreamingApplication extends Application {
  snapshotChunks(context: RulesContext): readonly Uint8Array[] {
    const bytes = this.snapshot(context);
    const length = Math.ceil(bytes.length / CHUNK_BYTES);
    return Array.from({ length }, (_, i) => bytes.slice(i * CHUNK_BYTES, (i + 1) * CHUNK_BYTES));
  }

  async restoreChunks(chunks: AsyncIterable<Uint8Array>, context: RulesContext): Promise<void> {
    this.restore(Buffer.concat(await Array.fromAsync(chunks)), context);
  }
}

/** Returns the state machine that a node runs, or null if it has the built-in store or is no member. */
export function applicationAt(node: Node | null): Application | null {
  const machine = node?.isMember === true ? node.member.state.machine : null;
  return machine instanceof Guard ? (machine.own as Application) : null;
}

/** Returns a keyed write or a delete, or the application's own command where the node would refuse that. */
export function proposalFor(node: Node, key: string, value: string | null): Proposal {
  const isApplied = applicationAt(node) !== null && node.descriptor.guarantee === 'total-order';
  const isRefused = isApplied && (value === null || !namesApplication(node.epoch));
  return isRefused ? toUtf8(`${value ?? ''}\n${key}`) : { key, value };
}
