import type { HyperSyncError } from '@hypersync/base';
import type { LogPosition } from '@hypersync/kv-model';
import { decodeEpoch, type Epoch } from '../../../packages/runtime/host/src/epoch/epoch.ts';
import { quorumOf } from '../../../packages/runtime/host/src/epoch/quorum.ts';
import { applicationAt, MARK, type Applied, type Mistake } from '../application/machine.ts';
import type { Site } from '../site.ts';
import type { Decisions } from './decisions.ts';
import type { Membership } from './membership.ts';

/** How long a member may go on serving after it has begun to differ from a quorum that is up. */
const NOTICE_MS = 10_000;
/** An agreement that a node reports within this time of a mistake may be about an earlier position. */
const AGREEMENT_MS = 4000;

/** A member that has been made to differ, until it has the right state again. */
interface Suspect {
  /** When it last made a mistake or loaded a wrong state, in ms since the Unix epoch. */
  wrongAt: number;
  /** Since when it has been running beside a quorum that can tell. */
  exposedSince: number;
  /** Since when it has also been ready with a wrong state. */
  servingSince: number;
  node: unknown;
  /** The process that last made a mistake or loaded a wrong state. */
  wrongNode: unknown;
}

const placeOf = ({ epoch, index }: LogPosition): string => `command ${index} of epoch ${epoch}`;
const versionOf = ({ application }: Epoch): number => application?.version ?? 1;

/** Knows the right state and result of each command of an application, and checks the members against them. */
export class Reference {
  /** Whether a host's code lacks a version of the rules. */
  lacks: (host: string, version: number) => boolean = () => false;
  readonly #site: Site;
  readonly #membership: Membership;
  readonly #decisions: Decisions;
  /** Each command, as the first member applied it. */
  readonly #commands = new Map<string, Applied>();
  readonly #suspects = new Map<string, Suspect>();
  readonly #throwers = new Set<string>();
  /** For each host, the epoch in the last stop sign that it has reached. Nobody may have entered it yet. */
  readonly #decided = new Map<string, Epoch>();
  #last: Applied | null = null;

  constructor(site: Site, membership: Membership, decisions: Decisions) {
    this.#site = site;
    this.#membership = membership;
    this.#decisions = decisions;
  }

  /** The version of the rules in the latest epoch. */
  get version(): number {
    return versionOf(this.#membership.latest);
  }

  /** Call when positions may start again. */
  forget(): void {
    this.#commands.clear();
    this.#last = null;
  }

  /** Whether the fault model allows a member to differ: the others must be a quorum, and all have their data. */
  mayDiffer(host: string, epoch = this.#membership.latest.number): boolean {
    const membership = this.#membership;
    if (this.#suspects.has(host)) return true;
    const isSound = membership.members.every((name) => membership.isIntact(name));
    return isSound && this.#hasLog && epoch === membership.latest.number && membership.mayLose(host);
  }

  errs(host: string, mistake: Mistake, position: LogPosition): void {
    this.#site.tell(`  ${host} ${mistake === 'throw' ? 'throws' : `differs (${mistake})`} at ${placeOf(position)}`);
    if (mistake === 'throw') this.#throwers.add(host);
    else this.#suspect(host);
  }

  applied(host: string, command: Applied): void {
    const site = this.#site;
    const place = placeOf(command);
    const first = this.#commands.get(place) ?? command;
    this.#commands.set(place, first);
    const epoch = this.#membership.epochs.find(({ number }) => number === command.epoch);
    const version = epoch === undefined ? first.version : versionOf(epoch);
    if (command.version !== version)
      site.fail('one-version', `${host} applies ${place} under version ${command.version} instead of ${version}`);
    if (command.before !== first.before || command.after !== first.after)
      site.fail('right-state', `${host} applies ${place} to the state ${command.before} instead of ${first.before}`);
    const last = this.#last;
    if (last === null || (command.epoch - last.epoch || command.index - last.index) > 0) this.#last = command;
    this.#decisions.tookEffect(host, command.text, command);
  }

  tookWrongState(host: string, mark: string): void {
    const origin = MARK.exec(mark)![1]!;
    if (origin === host) this.#suspect(host);
    else this.#site.fail('right-state', `${host} takes the wrong state of ${origin}`);
  }

  /** Checks what a client has got from a host, and returns it without the marks of a wrong state. */
  answered(host: string, texts: readonly string[]): readonly string[] {
    const site = this.#site;
    const origin = texts.map((text) => MARK.exec(text)?.[1]).find((one) => one !== undefined);
    if (origin === undefined) return texts;
    const suspect = this.#suspects.get(host);
    const lateMs = site.now - (suspect?.exposedSince ?? 0);
    if (this.#membership.isStray(host)) site.tally.count('wrong answer', 'from a stray');
    else if (origin !== host) site.fail('right-state', `${host} answers from the wrong state of ${origin}`);
    else if (suspect === undefined) site.fail('right-state', `${host} gives a wrong answer after its repair`);
    else if (lateMs > NOTICE_MS) site.fail('right-state', `${host} gives a wrong answer after ${lateMs | 0} ms`);
    else site.tally.count('wrong answer', 'within ten seconds');
    return texts.filter((text) => !MARK.test(text));
  }

  /** Checks the result of a write. A retry in a later epoch has another position than the command. */
  committed(host: string, value: string, position: LogPosition, result: string): void {
    const command = this.#commands.get(placeOf(position));
    const isUnmarked = this.answered(host, [result]).length > 0;
    if (isUnmarked && command?.text === value && result !== command.after)
      this.#site.fail('right-state', `${host} answers ${placeOf(position)} with ${result}, not ${command.after}`);
  }

  sealed(host: string, metadata: Uint8Array): void {
    this.#decided.set(host, decodeEpoch(metadata, 'A stop sign'));
  }

  /** Checks that a node blames the application only by right. */
  failed(host: string, { code, message }: HyperSyncError): void {
    const stored = this.#site.world.host(host).directory.latest?.genesis.epoch;
    const epochs = [...this.#membership.epochs, stored, this.#decided.get(host)].filter((one) => one !== undefined);
    const isUnfit = epochs.some((epoch) => this.lacks(host, versionOf(epoch)));
    if (code === 'HS-2065') this.#site.tally.mark('lives with code', 'refused');
    if (this.#membership.isStray(host)) return;
    if ((code === 'HS-2064' && !this.#throwers.has(host)) || (code === 'HS-2065' && !isUnfit))
      this.#site.fail('true-status', `${host} blames its application without cause: ${message}`);
  }

  onEpoch(next: Epoch, previous: Epoch): void {
    const { tally } = this.#site;
    const ids = ({ members }: Epoch): string => members.map(({ id }) => id).join();
    if (versionOf(next) < versionOf(previous) && !this.#membership.isRebuilding)
      this.#site.fail('one-version', `epoch ${next.number} goes back to version ${versionOf(next)}`);
    if (versionOf(next) > versionOf(previous)) tally.mark('lives with a switch', 'of rules');
    if (next.featureVersion !== previous.featureVersion) tally.mark('lives with a switch', 'of feature version');
    if (this.#suspects.size === 0) return;
    if (next.mechanism !== previous.mechanism) tally.mark('lives with difference at', 'a migration');
    if (ids(next) !== ids(previous)) tally.mark('lives with difference at', 'a change of members');
  }

  /** Follows the members that differ. Call it often. */
  poll(): void {
    const site = this.#site;
    for (const [host, suspect] of this.#suspects) {
      const node = site.nodeOf(host);
      const isWrong = this.#hasLog && applicationAt(node)?.isWrong === true;
      if (node !== suspect.node || !this.#isExposed(host)) suspect.exposedSince = suspect.servingSince = site.now;
      if (!isWrong || !site.isReady(host)) suspect.servingSince = site.now;
      suspect.node = node;
      if (site.now - suspect.servingSince > NOTICE_MS)
        site.fail('right-state', `${host} is ready with a wrong state for ten seconds`);
      // The node also remembers results, which only its own comparison covers.
      const isAgreed = (node?.integrity.report.agreedAt ?? 0) > suspect.wrongAt + AGREEMENT_MS || !this.#hasLog;
      const isCurrent = site.isReady(host) && node!.epoch.number === this.#membership.latest.number;
      if (!site.retired.has(host) && (isWrong || !isAgreed || !isCurrent)) continue;
      this.#suspects.delete(host);
      this.#membership.differing.delete(host);
      site.tell(`  ${host} no longer differs`);
    }
  }

  /** Checks that every member has the state after the last command. */
  async checkMembers(): Promise<void> {
    const site = this.#site;
    const { members } = this.#membership;
    if (!this.#hasLog || applicationAt(site.nodeOf(members[0]!)) === null) return;
    const isRight = (name: string): boolean => {
      const machine = applicationAt(site.nodeOf(name));
      return machine?.isWrong === false && machine.fingerprint === this.#last?.after;
    };
    if (!(await site.until(() => members.every(isRight), NOTICE_MS)))
      site.fail('right-state', `${members.find((name) => !isRight(name))} does not end with the reference state`);
    site.checked('right-state', 'all members have the reference state');
  }

  get #hasLog(): boolean {
    return this.#site.descriptorOf(this.#membership.latest.mechanism).guarantee === 'total-order';
  }

  #suspect(host: string): void {
    const { now } = this.#site;
    const [node, last] = [this.#site.nodeOf(host), this.#suspects.get(host)];
    // A process has nothing to notice before its first mistake. Further mistakes give it no more time.
    const known = last !== undefined && last.wrongNode === node ? last : { exposedSince: now, servingSince: now, node };
    this.#suspects.set(host, { ...known, wrongAt: Date.now(), wrongNode: node });
    this.#membership.differing.add(host);
  }

  /** Whether a member can reach a quorum of others that are up. */
  #isExposed(host: string): boolean {
    const site = this.#site;
    const { latest, members } = this.#membership;
    const isUp = (name: string): boolean =>
      name !== host && site.isReady(name) && !site.world.volumeOf(name).isImpaired;
    const hasQuorum = quorumOf(site.descriptorOf(latest.mechanism), latest).isMetBy(members.filter(isUp));
    return site.isConnected && members.includes(host) && hasQuorum;
  }
}
