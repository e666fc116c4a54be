import { codes, errorFrom, HyperSyncError, toUtf8 } from '@hypersync/base';
import {
  wantsClock,
  type Decision,
  type Descriptor,
  type Install,
  type KeyedValues,
  type Lane,
  type MechanismInit,
  type Membership,
  type Misbehaviour,
  type NodeId,
  type Sealed,
  type Status,
} from '@hypersync/interface';
import type { KeyRing } from '../driver/key-ring.ts';
import { NodeDriver, type NodePort } from '../driver/node-driver.ts';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import type { Time } from '../primitives/time.ts';
import type { Realm } from '../sandbox/plugin-worker.ts';
import { DEFAULT_KEY, readCoordinates } from '../state/operations.ts';
import type { ReplicatedState } from '../state/replicated-state.ts';
import type { Disk } from '../storage/disk.ts';
import type { Beginning } from './epoch.ts';
import { SnapshotSchedule } from './snapshot-schedule.ts';
import { holdsState, imageFrom } from './state-import.ts';

export type RealmRecorder = (realm: Realm, plugin: AdmittedPlugin, epoch: number) => Promise<Realm>;

/** What a member takes from its surroundings. */
export interface MemberParts {
  readonly plugin: AdmittedPlugin;
  readonly keys: KeyRing;
  readonly time: Time;
  /** That of the epoch before, where this process took part in it. */
  readonly remembersSince?: number | undefined;
  /** 32 bits of chance for each incarnation. */
  readonly seed: () => number;
  /** A fresh realm with the plugin in it; ends with its incarnation. */
  readonly openRealm: (plugin: AdmittedPlugin) => Promise<Realm>;
  /** Around that realm, where what it is asked is to be replayed later. */
  readonly record?: RealmRecorder;
  /** The epoch's storage, as the last incarnation left it. */
  readonly openDisk: (epoch: number) => Promise<Disk>;
  readonly send: (to: NodeId, bytes: Uint8Array, lane: Lane) => void;
  readonly events: MemberEvents;
}

/** Called in the order in which things happen. */
export interface MemberEvents {
  decided(decision: Decision, applied: boolean): void;
  membership(membership: Membership): void;
  sealed(end: Sealed): void;
  evidence(report: Misbehaviour): void;
  status(status: Status): void;
  stepped(): void;
  failed(error: HyperSyncError): void;
}

const CERTIFICATES_KEPT = 1024;
const NO_CERTIFICATE = new Uint8Array();

/** This node's part in one epoch, through incarnations of its plugin: disk and application state stay, the mechanism comes and goes. */
export class EpochMember {
  readonly beginning: Beginning;
  readonly state: ReplicatedState;
  readonly self: NodeId;
  /**
   * When, on the clock of `performance`, operations began of which a repetition is recognised: a state that was handed on by keys comes without
   * what clients were answered.
   */
  readonly remembersSince: number;
  readonly deps: MemberParts;
  #driver: NodeDriver | null = null;
  #realm: Realm | null = null;
  #disk: Disk | null = null;
  #lastOutput: Uint8Array | null = null;
  #sealed = false;
  #retired: HyperSyncError | null = null;
  /** By index of their decisions, the latest ones. */
  readonly #certificates = new Map<number, Uint8Array>();
  readonly #schedule: SnapshotSchedule;
  #handingOver = false;

  constructor(self: NodeId, beginning: Beginning, state: ReplicatedState, parts: MemberParts) {
    this.self = self;
    this.beginning = beginning;
    this.state = state;
    this.deps = parts;
    const { members, number } = beginning.epoch;
    const remembersAll = number === 1 || beginning.carried.kind === 'application';
    this.remembersSince = remembersAll ? (parts.remembersSince ?? Number.NEGATIVE_INFINITY) : performance.now();
    const isFree = parts.plugin.descriptor.faults.model === 'crash';
    const place = isFree ? members.findIndex(({ id }) => id === self) : 0;
    const stateBytes = beginning.carried.kind === 'application' ? beginning.carried.snapshot.length : 0;
    this.#schedule = new SnapshotSchedule({ place, members: members.length, stateBytes });
  }

  get driver(): NodeDriver {
    if (this.#driver === null) throw new HyperSyncError(codes.nodeNotRunning, `${this.self} has not started.`);
    return this.#driver;
  }

  /** Whether the epoch is over here: nothing more is decided in it. */
  get sealed(): boolean {
    return this.#sealed;
  }

  get descriptor(): Descriptor {
    return this.deps.plugin.descriptor;
  }

  /** Approximate agreement: the point agreed on last, as people write it, for the next epoch. */
  get lastOutput(): readonly KeyedValues[] {
    const point = this.#lastOutput === null ? null : readCoordinates(this.#lastOutput);
    return point === null ? [] : [{ key: DEFAULT_KEY, values: [toUtf8(JSON.stringify(point))] }];
  }

  /** The proof of a decision, while it is one of the latest; else empty. */
  certificateOf(index: number): Uint8Array {
    return this.#certificates.get(index) ?? NO_CERTIFICATE;
  }

  /** Once loaded. */
  get realm(): Realm {
    if (this.#realm === null) throw new HyperSyncError(codes.nodeNotRunning, `${this.self} has not started.`);
    return this.#realm;
  }

  receive(from: NodeId, bytes: Uint8Array, lane: Lane): void {
    this.#driver?.receive(from, bytes, lane);
  }

  /** Between `load` and `run` the node can receive, so that nobody's first message is lost. */
  async load(): Promise<void> {
    const { plugin, keys, time, openRealm, openDisk, record } = this.deps;
    const { number } = this.beginning.epoch;
    this.#realm = await openRealm(plugin);
    if (record !== undefined) this.#realm = await record(this.#realm, plugin, number);
    const init = this.#init();
    this.#disk = await openDisk(number);
    if (this.#disk.image().size === 0) await this.#inherit(init);
    this.#driver = new NodeDriver({
      realm: this.#realm,
      init,
      tellsTime: wantsClock(plugin.descriptor),
      disk: this.#disk,
      keys,
      time,
      port: this.#port(),
    });
  }

  async run(): Promise<void> {
    const { driver } = this;
    try {
      await driver.start();
    } catch (thrown) {
      driver.stop(errorFrom(thrown));
      throw thrown;
    }
  }

  /** Goes on from what is durable, in a new realm. Throws why it was retired, also where that happens meanwhile. */
  async restart(): Promise<void> {
    await this.end(new HyperSyncError(codes.nodeNotRunning, `${this.self} is being restarted.`));
    await this.load();
    if (this.#retired === null) return this.run();
    await this.end(this.#retired);
    throw this.#retired;
  }

  /** Ends it for good. */
  retire(reason: HyperSyncError): Promise<void> {
    this.#retired = reason;
    return this.end(reason);
  }

  get isRetired(): boolean {
    return this.#retired !== null;
  }

  /** The epoch's disk, once loaded. */
  get disk(): Disk {
    if (this.#disk === null) throw new HyperSyncError(codes.nodeNotRunning, `${this.self} has not started.`);
    return this.#disk;
  }

  async end(reason: HyperSyncError): Promise<void> {
    this.#driver?.stop(reason);
    const [realm, disk] = [this.#realm, this.#disk];
    this.#realm = null;
    this.#disk = null;
    await realm?.release(reason);
    await disk?.close();
  }

  #init(): MechanismInit {
    const { number, members, config } = this.beginning.epoch;
    return {
      self: this.self,
      members: members.map(({ id, weight }) => ({ id, weight })),
      epoch: number,
      seed: this.deps.seed(),
      now: this.deps.time.monotonic(),
      config,
      applied: this.state.applied,
    };
  }

  /** A mechanism that holds its own state finds what the epoch before left it, as if it had written that itself. */
  async #inherit(init: MechanismInit): Promise<void> {
    const { carried } = this.beginning;
    if (!holdsState(this.descriptor) || (carried.kind !== 'own' && carried.kind !== 'keyed')) return;
    const { number } = this.beginning.epoch;
    const image = await imageFrom(this.realm, carried, init);
    if (image === null) {
      const { id } = this.deps.plugin;
      throw new HyperSyncError(
        codes.invalidEpoch,
        `${id} cannot begin epoch ${number} with what the epoch before left.`,
      );
    }
    const disk = this.#disk!;
    disk.write({ token: 1, sync: true, writes: [...image].map(([key, value]) => ({ op: 'put', key, value })) });
    await disk.flush();
    // The mechanism counts its tokens from 1: this was an incarnation of its own.
    await disk.close();
    this.#disk = await this.deps.openDisk(number);
  }

  #port(): NodePort {
    const { events, send } = this.deps;
    return {
      send,
      deliver: (decision) => {
        const { position } = decision;
        const applied = position.class !== 'total-order' || this.#apply(decision, position.index);
        if (decision.certificate.length > 0 && 'index' in decision.position)
          this.#keepCertificate(decision.position.index, decision.certificate);
        if (decision.position.class === 'approximate') this.#lastOutput = decision.value.slice();
        events.decided(decision, applied);
      },
      install: (snapshot) => this.#install(snapshot),
      evidence: (report) => events.evidence(report),
      membership: (membership) => events.membership(membership),
      sealed: (end) => {
        this.#sealed = true;
        events.sealed(end);
      },
      status: (status) => events.status(status),
      stepped: () => events.stepped(),
      failed: (error) => {
        events.failed(error);
        void this.#realm?.release(error);
      },
    };
  }

  /** Gap-free, once, in order: anything else stops this node before it harms the application. False where it changed nothing. */
  #apply(decision: Decision, index: number): boolean {
    let applied: boolean;
    try {
      applied = this.state.apply(index, decision);
    } catch (cause) {
      throw new HyperSyncError(
        codes.pluginViolatedInterface,
        `${this.self} cannot apply decision ${index}: ${(cause as Error).message}.`,
        {
          cause,
        },
      );
    }
    this.#compactAfter(index, decision.value);
    return applied;
  }

  #compactAfter(index: number, value: Uint8Array): void {
    const isDue = this.#schedule.decided(index, value);
    const takesSnapshots = this.descriptor.capabilities.snapshot === 'log' && this.state.complete;
    if (!takesSnapshots || !isDue || this.#handsOver()) return;
    const snapshot = this.state.snapshot();
    this.#schedule.took(snapshot);
    this.#handingOver = false;
    this.driver.compact(index, snapshot);
  }

  /** Whether a snapshot has to wait: a leader that will be busy with it for a while lets another one lead before. */
  #handsOver(): boolean {
    const { driver, self, descriptor, beginning } = this;
    const isMissed = driver.lastStatus?.leader === self && beginning.epoch.members.length > 1;
    const { isLarge, isLate } = this.#schedule;
    if (!isMissed || descriptor.capabilities.transfer !== true || !isLarge || isLate) return false;
    if (!this.#handingOver) void driver.transfer(null);
    this.#handingOver = true;
    return true;
  }

  #keepCertificate(index: number, certificate: Uint8Array): void {
    this.#certificates.set(index, certificate.slice());
    this.#certificates.delete(index - CERTIFICATES_KEPT);
  }

  #install({ index, state }: Install): void {
    if (index <= this.state.applied) {
      throw new HyperSyncError(
        codes.pluginViolatedInterface,
        `${this.self} was to go back from decision ${this.state.applied} to ${index}.`,
      );
    }
    try {
      this.state.restore(index, state);
    } catch (cause) {
      throw new HyperSyncError(
        codes.pluginViolatedInterface,
        `${this.self} was given a snapshot that is none of ours.`,
        { cause },
      );
    }
    this.#schedule.took(state);
  }
}
