/** @file The application of the manual's guide, as a Deployment in a namespace of its own. */
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { parse } from 'yaml';
import { blocksOf } from '../e2e/harness/manual.ts';
import type { Cluster } from './harness/cluster.ts';
import { CHECKOUT } from './harness/programs.ts';

const PAGE = 'packages/docs/applications/kubernetes.md';
const KUBECTL = 'kubectl --namespace shop';
const LOG = `${KUBECTL} logs deployment/shop`;

/** A write that the cluster has acknowledged. Its value is `{"item":"teapot"}`. */
export interface Write {
  readonly key: string;
  /** When the application logged it, in the time of `Date.now()`. */
  readonly at: number;
}

export interface ApplicationReport {
  readonly writes: readonly Write[];
  /** The log's other lines, which are the errors of failed calls. */
  readonly failures: readonly string[];
  readonly restarts: number;
  /** The longest time between two acknowledged writes, including the application's own pause of 1 s. */
  readonly longestGapSeconds: number;
}

/** The guide's application in the namespace `shop`. A cluster can have only one. */
export class Application {
  /** The values that the Helm release needs. */
  readonly values: object = parse(blocksOf(PAGE, 'Ask for a Secret', 'yaml')[0]!);
  readonly #cluster: Cluster;
  readonly #releaseNamespace: string;

  private constructor(cluster: Cluster, releaseNamespace: string) {
    this.#cluster = cluster;
    this.#releaseNamespace = releaseNamespace;
  }

  /** Creates the application's namespace, which must exist before the release `hypersync` gets the values. */
  static async prepare(cluster: Cluster, releaseNamespace = 'default'): Promise<Application> {
    await cluster.run(blocksOf(PAGE, 'Ask for a Secret')[0]!);
    return new Application(cluster, releaseNamespace);
  }

  /**
   * Deploys it as the guide says, and resolves after its first write. The product's image stands in for the
   * application's, and a ConfigMap supplies `/app`.
   */
  async start(): Promise<void> {
    const forRelease = (text: string): string => text.replace('shop.default', `shop.${this.#releaseNamespace}`);
    const deployment = parse(forRelease(blocksOf(PAGE, 'Deploy it', 'yaml')[0]!));
    const { containers, volumes } = deployment.spec.template.spec;
    containers[0].volumeMounts.push({ name: 'app', mountPath: '/app' });
    volumes.push({ name: 'app', configMap: { name: 'app' } });
    this.#cluster.write('shop.yaml', JSON.stringify(deployment));

    const data = { 'app.mjs': await bundle(blocksOf(PAGE, 'Write the application', 'js')[0]!) };
    await this.#cluster.create([{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'app' }, data }], 'shop');
    await this.#cluster.tagImage(containers[0].image);
    await this.#cluster.run(forRelease(blocksOf(PAGE, 'Deploy it')[0]!));
    await this.untilWrites();
  }

  /** Resolves once a write has been acknowledged after this call. */
  async untilWrites(): Promise<void> {
    // The filter is exact to the second, so this is the next full one.
    const since = new Date(Math.ceil(Date.now() / 1000) * 1000).toISOString();
    await this.#cluster.until(`${LOG} --since-time ${since} | grep '^stored '`, 300);
  }

  /** Reads the pod's log. With `since`, in the time of `Date.now()`, only the later lines count. */
  async report(since = 0): Promise<ApplicationReport> {
    const lines = (await this.#cluster.run(`${LOG} --timestamps`))
      .split('\n')
      .map((line) => ({ at: Date.parse(line.split(' ', 1)[0]!), text: line.slice(line.indexOf(' ') + 1) }))
      .filter(({ at }) => at >= since);
    const { stored = [], failed = [] } = Object.groupBy(lines, ({ text }) =>
      text.startsWith('stored ') ? 'stored' : 'failed',
    );
    const gaps = stored.slice(1).map(({ at }, index) => at - stored[index]!.at);
    const restarts = `${KUBECTL} get pods --output 'jsonpath={.items[0].status.containerStatuses[0].restartCount}'`;
    return {
      writes: stored.map(({ at, text }) => ({ key: text.slice('stored '.length), at })),
      failures: failed.map(({ text }) => text),
      restarts: Number(await this.#cluster.run(restarts)),
      longestGapSeconds: Math.max(0, ...gaps) / 1000,
    };
  }
}

/** Returns a program with the client library in one file, which is small enough for a ConfigMap. */
async function bundle(program: string): Promise<string> {
  const input = join(CHECKOUT, 'app.mjs');
  await using build = await rolldown({
    input,
    platform: 'node',
    plugins: [
      { name: 'guide', resolveId: (id) => (id === input ? id : null), load: (id) => (id === input ? program : null) },
    ],
  });
  return (await build.generate({ minify: true, codeSplitting: false })).output[0].code;
}
