import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { runsRealCluster } from './real-clusters.ts';

/** The files that take much longer than their size suggests. */
const LONGEST =
  /\/test\/(e2e\/(package|cloud|chain|lifecycle)\.|crash\/|chaos\/minute|compat\/|hosts\/(tutorial|enrollment)\.)/;

/**
 * Starts the longest files first, so that no worker is left alone with one at the end. A fresh clone has no recorded
 * durations, and Vitest then goes by file size.
 */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    // Each project's files stay together, because a worker is reused only within one project.
    const projects = Map.groupBy(sorted, ({ project }) => project.name);
    const ranked = [...projects.values()].map((own) => own.toSorted((a, b) => rank(a) - rank(b)));
    const firstRank = ([first]: readonly TestSpecification[]): number => (first === undefined ? 1 : rank(first));
    return ranked.toSorted((a, b) => firstRank(a) - firstRank(b)).flat();
  }
}

function rank({ moduleId, project }: TestSpecification): number {
  if (LONGEST.test(moduleId)) return 0;
  // Unit tests that wait for their turn to run a cluster would hold up the many that can run beside other clusters.
  return project.name === 'unit' && runsRealCluster(moduleId) ? 2 : 1;
}
