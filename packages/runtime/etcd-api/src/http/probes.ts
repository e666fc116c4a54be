/** @file etcd's `/health`, `/livez` and `/readyz`. They need no credentials, so a failure names only its error code. */
import { errorFrom } from '@hypersync/base';
import type { Backend } from '../backend.ts';
import type { MemberDirectory } from '../cluster/member-directory.ts';
import type { Alarm } from '../cluster/own-alarms.ts';
import { etcdError, statusOf } from '../errors.ts';
import { JSON_TYPE, plainAnswer, type HttpAnswer } from './responses.ts';

const READ_TIMEOUT_MS = 5000;

/** Returns what is wrong, or null. */
type Check = () => Promise<string | null> | string | null;

/** Answers a GET request with this query. */
export type Page = (query: URLSearchParams) => Promise<HttpAnswer>;

/** Returns the fixed text of etcd's status for an error, or else only the error's code. */
function describe(thrown: unknown): string {
  const { condition, message } = statusOf(thrown);
  return condition === null ? errorFrom(thrown).code : message;
}

/** Serves the health probes of one node, with the checks and the texts of etcd. */
export class Probes {
  readonly #backend: Backend;
  readonly #directory: MemberDirectory;
  #read: Promise<string | null> | null = null;

  constructor(backend: Backend, directory: MemberDirectory) {
    this.#backend = backend;
    this.#directory = directory;
  }

  /** The probes by their path. */
  get pages(): readonly (readonly [string, Page])[] {
    const live = { serializable_read: () => this.#checkRunning() };
    const ready = {
      data_corruption: () => (this.#directory.own.evaluate().includes('CORRUPT') ? 'alarm activated: CORRUPT' : null),
      ...live,
      linearizable_read: () => this.#checkQuorum(),
      non_learner: () => (this.#backend.node.isMember ? null : 'the node has not been added to the cluster'),
    };
    return [['/health', (query) => this.#health(query)], ...pagesOf('/livez', live), ...pagesOf('/readyz', ready)];
  }

  async #health(query: URLSearchParams): Promise<HttpAnswer> {
    const reason = await this.#findProblem(query.getAll('exclude'), query.get('serializable') === 'true');
    const body = JSON.stringify({ health: String(reason === null), reason: reason ?? '' });
    return { statusCode: reason === null ? 200 : 503, type: JSON_TYPE, body };
  }

  async #findProblem(excluded: readonly string[], isSerializable: boolean): Promise<string | null> {
    const alarm = (await this.#alarms()).find((one) => !excluded.includes(one));
    if (alarm !== undefined) return `ALARM ${alarm}`;
    if (!isSerializable && !this.#backend.node.isReady) return 'RAFT NO LEADER';
    const problem = isSerializable ? this.#checkRunning() : await this.#checkQuorum();
    return problem === null ? null : `RANGE ERROR:${problem}`;
  }

  /** Returns the alarms that make this member unhealthy. Unlike in etcd, another member's `CORRUPT` alarm does not. */
  async #alarms(): Promise<readonly Alarm[]> {
    const directory = this.#directory;
    if (directory.own.mayBeFull) await directory.refresh();
    const concerns = directory
      .alarms()
      .filter((one) => one.alarm === 'NOSPACE' || one.member === this.#backend.node.id);
    return concerns.map(({ alarm }) => alarm);
  }

  /**
   * The liveness check. A node that is loading its store or waiting to be added passes, because a liveness probe would
   * otherwise kill it.
   */
  #checkRunning(): string | null {
    const { node } = this.#backend;
    const failure = node.ended ?? (node.isMember ? node.fault : null);
    return failure === null ? null : describe(failure);
  }

  /**
   * Checks that a linearizable read succeeds. Overlapping probes share one read, so that anonymous callers cannot load
   * the cluster.
   */
  #checkQuorum(): Promise<string | null> {
    const read = async (): Promise<null> => {
      this.#backend.requireStore();
      if (!this.#backend.node.isReady) throw etcdError('noLeader');
      await this.#backend.node.readBarrier({ timeoutMs: READ_TIMEOUT_MS });
      return null;
    };
    this.#read ??= read()
      .catch(describe)
      .finally(() => (this.#read = null));
    return this.#read;
  }
}

/** Returns the page that runs all checks, and a page below it for each single check. */
function pagesOf(root: string, checks: Readonly<Record<string, Check>>): (readonly [string, Page])[] {
  const all = Object.entries(checks);
  const runAll: Page = (query) =>
    run(
      all.filter(([name]) => !query.getAll('exclude').includes(name)),
      query,
    );
  return [[root, runAll], ...all.map((one): [string, Page] => [`${root}/${one[0]}`, (query) => run([one], query)])];
}

async function run(checks: readonly (readonly [string, Check])[], query: URLSearchParams): Promise<HttpAnswer> {
  let report = '';
  let hasFailed = false;
  for (const [name, check] of checks) {
    const problem = await check();
    hasFailed ||= problem !== null;
    report += problem === null ? `[+]${name} ok\n` : `[-]${name} failed: ${problem}\n`;
  }
  return hasFailed ? plainAnswer(503, report) : plainAnswer(200, `${query.has('verbose') ? report : ''}ok`);
}
