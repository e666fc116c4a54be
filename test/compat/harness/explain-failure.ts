import { availableParallelism, loadavg } from 'node:os';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { TestContext } from 'vitest';
import { SEED } from '../../seed.ts';
import type { Cluster } from './cluster.ts';

/**
 * Adds to the error of a failed test what tells a defect from an overloaded machine: the status and the log of each
 * node, and the delay of the event loop that in-process nodes share.
 */
export function explainFailure(test: TestContext, cluster: Cluster): Cluster {
  const delay = monitorEventLoopDelay({ resolution: 50 });
  delay.enable();
  test.onTestFinished(() => void delay.disable());
  test.onTestFailed(({ task }) => {
    const [median, longest] = [delay.percentile(50), delay.max].map((ns) => Math.round(ns / 1e6));
    const lines = [
      `HYPERSYNC_SEED was ${SEED}.`,
      `The load average was ${loadavg()[0]} on ${availableParallelism()} cores.`,
      `A timer of 50 ms took ${median} ms at the median, and ${longest} ms at most.`,
      cluster.describe(),
    ];
    const [error] = task.result?.errors ?? [];
    if (error !== undefined) error.message += `\n\n${lines.join('\n')}`;
  });
  return cluster;
}
