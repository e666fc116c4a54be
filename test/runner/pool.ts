import { ForksPoolWorker, type PoolOptions, type PoolRunnerInitializer, type WorkerRequest } from 'vitest/node';
import type { LeftoversMessage } from './leftovers.ts';
import { runsRealCluster } from './real-clusters.ts';
import { Turns } from './turns.ts';

const NAME = 'shared-forks';

/** test/run.ts names the log. Without it, as in an editor, files start as soon as a worker is free. */
const log = process.env['HYPERSYNC_TURNS'];
const turns = log === undefined ? null : new Turns(log);

/** A worker process that starts each file in its turn, and is replaced after a file that left something behind. */
class SharedWorker extends ForksPoolWorker {
  override readonly name = NAME;
  readonly #logger: PoolOptions['project']['vitest']['logger'];
  #turn = new AbortController();
  #isClean = true;

  constructor(options: PoolOptions) {
    // A test that runs tests itself must not wait for the turn that it holds.
    const { HYPERSYNC_TURNS: _log, ...env } = options.env;
    // With huge pages, a worker takes fewer page faults, and starting a child process copies fewer page tables.
    super({ ...options, env: { ...env, GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1' } });
    this.#logger = options.project.vitest.logger;
  }

  override async start(): Promise<void> {
    await super.start();
    this.on('exit', () => this.#turn.abort());
  }

  override send(request: WorkerRequest): void {
    if (request.type !== 'run' || turns === null) return super.send(request);
    this.#turn = new AbortController();
    const { signal } = this.#turn;
    const hasCluster = request.context.files.some(({ filepath }) => runsRealCluster(filepath));
    void turns.take(hasCluster, signal).then(() => signal.aborted || super.send(request));
  }

  override deserialize(data: unknown): unknown {
    const message = data as LeftoversMessage | { readonly type?: 'testfileFinished' };
    if (message.type === 'testfileFinished') this.#turn.abort();
    if (message.type === 'leftovers' && message.leftovers.length > 0) {
      this.#isClean = false;
      this.#logger.log(`    ${message.path} left ${message.leftovers.join(', ')} in its worker.`);
    }
    return data;
  }

  canReuse(): boolean {
    return this.#isClean;
  }

  override stop(): Promise<void> {
    this.#turn.abort();
    return super.stop();
  }
}

export const SHARED_WORKERS: PoolRunnerInitializer = {
  name: NAME,
  createPoolWorker: (options) => new SharedWorker(options),
};
