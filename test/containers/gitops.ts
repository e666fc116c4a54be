/** @file A stand-in for Argo CD's self-heal, or for Flux: it keeps applying the rendered manifests. */
import { execFileSync } from 'node:child_process';
import { expect } from 'vitest';
import { blocksOf } from '../e2e/harness/manual.ts';
import type { Cluster } from './harness/cluster.ts';
import { CHECKOUT } from './harness/programs.ts';
import type { Release } from './release.ts';

const APPLY = 'kubectl apply --server-side --field-manager gitops';

/** Unpacks the chart of a commit into a folder. */
export async function unpackChart(cluster: Cluster, commit: string, folder = commit): Promise<void> {
  const input = execFileSync('git', ['archive', `--prefix=${folder}/`, `${commit}:deployment/helm`], { cwd: CHECKOUT });
  await cluster.run('tar --extract', { input });
}

/** After the manual's step, neither kind of apply resets the replicas that an earlier chart has declared. */
export async function checkHandover(release: Release, earlierChart: string): Promise<void> {
  const [handover] = blocksOf(
    'packages/docs/reference/operations/containers.md',
    'Hand `replicas` over to the rollout',
  );
  for (const apply of [APPLY, 'kubectl apply']) {
    // The service account is missing, so no pod is created.
    const applyChart = (chart: string, options = '') =>
      release.run(`
        helm template hypersync ${chart} --set replicas=3 --show-only templates/statefulset.yaml |
          ${apply} ${options} --filename - --output 'jsonpath={.spec.replicas}'`);
    await applyChart(earlierChart);
    await release.until('kubectl wait statefulset/hypersync --for jsonpath={.status.observedGeneration}=1');
    expect(await applyChart('deployment/helm', '--dry-run=server')).toBe('1');
    await release.run(handover!);
    expect(await applyChart('deployment/helm')).toBe('3');
    await release.run('kubectl delete statefulset/hypersync');
  }
}

export class GitOps {
  readonly #cluster: Cluster;
  readonly #release: Release;
  #loop: Promise<string> | undefined;

  constructor(cluster: Cluster, release: Release) {
    this.#cluster = cluster;
    this.#release = release;
  }

  /** Renders new manifests, and returns once the loop has applied them. */
  async commit(chart: string, values: object): Promise<void> {
    this.#cluster.write('gitops-values.yaml', JSON.stringify(values));
    const manifests = await this.#release.run(`helm template hypersync ${chart} --values gitops-values.yaml`);
    this.#cluster.write('gitops-all.yaml', manifests);
    // The controller's code is most of the text, and nothing else writes it, so it is applied once for each commit.
    const { code = [], others = [] } = Object.groupBy(manifests.split(/^(?=---$)/m), (object) =>
      /^data:\n +[\w-]+\.mjs:/m.test(object) ? 'code' : 'others',
    );
    this.#cluster.write('gitops-code.yaml', code.join(''));
    this.#cluster.write('gitops.new', others.join(''));
    await this.#release.run(`
      [ ! -s gitops-code.yaml ] || ${APPLY} --filename gitops-code.yaml
      mv gitops.new gitops.yaml`);
    // It forces no conflict, so a field that somebody else owns ends the loop with an error.
    this.#loop ??= this.#release.run(`
      until [ -e gitops.stop ]; do
        cp gitops.yaml gitops.applying
        ${APPLY} --filename gitops.applying >/dev/null
        mv gitops.applying gitops.applied
        sleep 4
      done`);
    await Promise.race([this.#loop, this.#release.until('cmp gitops.yaml gitops.applied')]);
  }

  /** Returns the generation of the StatefulSet after the loop has applied the manifests twice more. */
  async generationAfterTwoRounds(): Promise<string> {
    for (let round = 0; round < 2; round++) {
      await this.#release.run('rm gitops.applied');
      await Promise.race([this.#loop, this.#release.until('test -e gitops.applied')]);
    }
    return this.#release.statefulSet('.metadata.generation');
  }

  /** Rejects if applying the manifests would change any object. */
  async checkInSync(): Promise<void> {
    await this.#release.run('kubectl diff --server-side --field-manager gitops --filename gitops-all.yaml >&2');
  }

  async stop(): Promise<void> {
    this.#cluster.write('gitops.stop', '');
    await this.#loop;
  }
}
