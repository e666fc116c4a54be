import { KeyValue, type CommandContext, type StateMachine } from '@hypersync/state';
import { namesApplication } from '../../../packages/runtime/host/src/epoch/features.ts';
import { Application, applicationAt, StreamingApplication, type Mistake, type Surroundings } from './machine.ts';
import { BEYOND_MODEL, type Outcome } from '../faults.ts';
import type { Judge } from '../judge/judge.ts';
import type { Setup } from '../script.ts';
import type { Site } from '../site.ts';

const NO_APPLICATION = 'skipped: the life has no application';
/** A switch that has failed is tried again after at most 64 s. */
const SWITCH_MS = 100_000;

/** A mistake in one host's code. It strikes at the next command. */
interface Defect {
  readonly mistake: Mistake;
  /** Whether it strikes again at every replay of that command. */
  readonly repeats: boolean;
  struck?: CommandContext;
}

/** The application's code on each host: the versions of its rules, and its defects. */
export class Deployment {
  readonly #state: Setup['state'];
  /** The versions on each host that has run. A new host gets those that were deployed last. */
  readonly #versions = new Map<string, readonly number[]>();
  readonly #defects = new Map<string, Defect>();
  /** The objects that the next node of a host gets in place of a new one. */
  readonly #kept = new Map<string, Application>();
  #latest: readonly number[] = [1];
  #site!: Site;
  #judge!: Judge;

  constructor(state: Setup['state']) {
    this.#state = state;
  }

  get hasApplication(): boolean {
    return this.#state !== 'store';
  }

  /** Call before the first node starts. The world needs `machineFor` before the site exists. */
  attach(site: Site, judge: Judge): void {
    [this.#site, this.#judge] = [site, judge];
    if (!this.hasApplication) return;
    site.world.oracle.allowApplicationFaults();
    judge.reference.lacks = (host, version) => !this.versionsOf(host).includes(version);
  }

  versionsOf(host: string): readonly number[] {
    if (!this.#versions.has(host)) this.#versions.set(host, this.#latest);
    return this.#versions.get(host)!;
  }

  machineFor(host: string): StateMachine {
    if (!this.hasApplication) return new KeyValue();
    const [kept, surroundings] = [this.#kept.get(host), this.#surroundingsOf(host)];
    this.#kept.delete(host);
    if (kept !== undefined) return Object.assign(kept, { surroundings });
    return new (this.#state === 'inline' ? Application : StreamingApplication)(this.versionsOf(host), surroundings);
  }

  /** Gives a host's code a defect. */
  spoil(host: string, mistake: Mistake, repeats: boolean): Outcome {
    if (!this.hasApplication) return NO_APPLICATION;
    if (mistake !== 'throw' && !this.#judge.reference.mayDiffer(host)) return BEYOND_MODEL;
    this.#defects.set(host, { mistake, repeats });
    return 'done';
  }

  /** Installs code without defects, and restarts the node if it is on. */
  deploy(host: string, versions: readonly number[] = this.versionsOf(host)): Outcome {
    if (!this.hasApplication) return NO_APPLICATION;
    // Founders must have the same code, as they must have the same settings.
    const isNew = versions.join() !== this.versionsOf(host).join();
    if (isNew && !this.#judge.membership.isFounded) return 'skipped: the cluster is being founded';
    if (isNew) {
      this.#count('deploy', this.#kindOfDeploy(host, versions));
      this.#latest = versions;
    }
    this.#versions.set(host, versions);
    this.#defects.delete(host);
    this.#kept.delete(host);
    if (this.#site.isOn(host)) this.#site.restart(host);
    return 'done';
  }

  /** Installs code that has every version so far. */
  deployAllVersions(host: string): Outcome {
    const newest = Math.max(...[...this.#versions.values()].flat(), this.#judge.reference.version);
    this.#versions.set(
      host,
      Array.from({ length: newest }, (_, i) => i + 1),
    );
    return this.deploy(host);
  }

  /** Gives all hosts the same code, for a cluster that is founded again. */
  align(hosts: readonly string[]): void {
    for (const host of hosts) this.#versions.set(host, this.#latest);
    this.#defects.clear();
    this.#kept.clear();
  }

  /** Stops a node gracefully, and starts another with the same object. */
  async reuse(host: string): Promise<Outcome> {
    const site = this.#site;
    const node = site.nodeOf(host);
    const machine = applicationAt(node);
    if (!this.hasApplication) return NO_APPLICATION;
    if (machine === null || site.world.volumeOf(host).isImpaired) return 'skipped: the node is not running';
    await node!.stop();
    site.kill(host);
    this.#kept.set(host, machine);
    site.start(host);
    this.#count('object', 'reused');
    return 'done';
  }

  /** Removes the defects that have not struck. A node must get over the others, or say that it needs other code. */
  endFaults(): void {
    const { epochs } = this.#judge.membership;
    for (const [host, { struck, mistake }] of this.#defects) {
      // Before feature version 6, a repair can only replay the log.
      const isReplayed = epochs.some((epoch) => epoch.number === struck?.epoch && !namesApplication(epoch));
      if (struck === undefined || (isReplayed && mistake !== 'throw')) this.#defects.delete(host);
    }
  }

  /** Checks that the cluster switches to the newest version that all members have. */
  async checkSwitch(): Promise<void> {
    const { membership, reference } = this.#judge;
    if (!this.hasApplication || !namesApplication(membership.latest)) return;
    const [first = [], ...others] = membership.members.map((name) => this.versionsOf(name));
    const shared = Math.max(...first.filter((version) => others.every((versions) => versions.includes(version))));
    if (!(await this.#site.until(() => reference.version >= shared, SWITCH_MS)))
      this.#site.fail('one-version', `all members have version ${shared}, but the cluster never switches to it`);
  }

  #kindOfDeploy(host: string, versions: readonly number[]): string {
    const [had, has] = [Math.max(...this.versionsOf(host)), Math.max(...versions)];
    if (has < this.#judge.reference.version) return 'too old';
    if (has !== had) return has > had ? 'new version' : 'rollback';
    return versions.length < this.versionsOf(host).length ? 'old version dropped' : 'old version added';
  }

  #count(subject: string, outcome: string): void {
    this.#site.tally.mark(`lives with ${subject}`, outcome);
  }

  #surroundingsOf(host: string): Surroundings {
    const run = (this.#site as Site | undefined)?.world.host(host).nodeRun;
    // A process that has been killed goes on for a moment without any effect, and `recover` runs in none.
    const isJudged = (): boolean => run?.isOver === false && !this.#judge.membership.isStray(host);
    return {
      host,
      mistakeAt: (position) => (isJudged() ? this.#mistakeAt(host, position) : null),
      applied: (command) => isJudged() && this.#judge.reference.applied(host, command),
      tookWrongState: (mark) => isJudged() && this.#judge.reference.tookWrongState(host, mark),
      misused: (promise, how) => isJudged() && this.#site.fail(promise, `${host} ${how}`),
    };
  }

  #mistakeAt(host: string, position: CommandContext): Mistake | null {
    const defect = this.#defects.get(host);
    if (defect === undefined) return null;
    const { mistake, repeats, struck = position } = defect;
    const { reference } = this.#judge;
    if (struck.epoch !== position.epoch || struck.index !== position.index) return null;
    if (mistake !== 'throw' && !reference.mayDiffer(host, position.epoch)) return null;
    if (defect.struck === undefined) {
      const { running, leader } = this.#site;
      const isOneDown = this.#judge.membership.members.some((name) => !running.includes(name));
      const what = mistake === 'throw' ? 'exception' : 'difference';
      this.#count(what, 'of any kind');
      this.#count(what, `${mistake === 'throw' ? '' : `${mistake} `}${repeats ? 'always' : 'once'}`);
      this.#count(`${what} on`, leader === host ? 'a leader' : 'a follower');
      if (isOneDown) this.#count(`${what} on`, 'a member while another is down');
    }
    defect.struck = position;
    if (!repeats) this.#defects.delete(host);
    reference.errs(host, mistake, position);
    return mistake;
  }
}
