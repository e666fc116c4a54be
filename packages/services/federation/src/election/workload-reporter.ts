import { errorFrom } from '@hypersync/base';
import type { Client, Lease } from '@hypersync/client';
import { WorkloadRecords } from './cluster/workload-records.ts';
import type { Settings } from './settings.ts';
import { pause } from '../protocol/waiting.ts';

const POLL_MS = 250;
const RETRY_MS = 5000;

/** Keeps the cluster informed of an agent's containers and deploys. */
export class WorkloadReporter {
  readonly #records: WorkloadRecords;
  readonly #settings: Settings;
  #isFailing = false;

  constructor(client: Client, settings: Settings) {
    this.#records = new WorkloadRecords(client, settings.environment);
    this.#settings = settings;
  }

  /** Reports each change until `signal` aborts, and then once more for the last deploy. It never rejects. */
  async run(lease: Lease, signal: AbortSignal): Promise<void> {
    for (let isLast = false; !isLast;) {
      await pause(this.#isFailing ? RETRY_MS : POLL_MS, signal);
      isLast = signal.aborted;
      if (!lease.signal.aborted) await this.#report(lease);
    }
  }

  async #report(lease: Lease): Promise<void> {
    const { self, workload, log } = this.#settings;
    try {
      await this.#records.publish(self.nodeId, workload(), lease);
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing)
        log('warn', 'Could not report the containers to the cluster.', { error: errorFrom(error).message });
      this.#isFailing = true;
    }
  }
}
