import { isDeepStrictEqual } from 'node:util';
import { errorFrom, LIMITS } from '@hypersync/base';
import type { ForgeClient } from '../protocol/forge-client.ts';
import type { AgentIdentity, HeartbeatAnswer, WorkloadReport } from '../protocol/messages.ts';
import type { Settings } from './settings.ts';

/** Tells the forge about an agent's containers and deploys. A failure affects no election. */
export class ForgeWorkloadReporter {
  readonly #forge: ForgeClient;
  readonly #identity: AgentIdentity;
  readonly #settings: Settings;
  #isSupported = false;
  #lastSent: WorkloadReport | undefined;
  #hasFailed = false;

  constructor(forge: ForgeClient, identity: AgentIdentity, settings: Settings) {
    this.#forge = forge;
    this.#identity = identity;
    this.#settings = settings;
  }

  /** Learns from a heartbeat's answer whether the forge accepts workloads, and whether it needs this agent's again. */
  onAnswer({ needsWorkload }: HeartbeatAnswer): void {
    this.#isSupported = needsWorkload !== undefined;
    if (needsWorkload === true) this.#lastSent = undefined;
  }

  /** Whether the workload differs from that of the last attempt. */
  hasChanged(): boolean {
    return this.#isSupported && !isDeepStrictEqual(this.#describe(), this.#lastSent);
  }

  /** Sends the workload unless the forge has it. It never rejects. */
  async flush(): Promise<void> {
    if (!this.#isSupported || !(this.#hasFailed || this.hasChanged())) return;
    this.#lastSent = this.#describe();
    try {
      await this.#forge.reportWorkload(this.#lastSent);
      this.#hasFailed = false;
    } catch (thrown) {
      const { code, message: error } = errorFrom(thrown);
      if (!this.#hasFailed)
        this.#settings.log('warn', 'Could not report the containers to the forge.', { code, error });
      this.#hasFailed = true;
    }
  }

  #describe(): WorkloadReport {
    const { containers, deploys } = this.#settings.workload();
    return {
      ...this.#identity,
      containers: containers.slice(0, LIMITS.federationContainers).map(withPrintableNames),
      deploys: deploys.slice(0, LIMITS.federationDeploys).map(withPrintableNames),
    };
  }
}

/** Shortens and cleans the names, so that one unusual name does not make the forge refuse the whole report. */
function withPrintableNames<T extends { readonly name: string; readonly image: string }>(item: T): T {
  const printable = (text: string): string => text.slice(0, LIMITS.forgeWorkloadText).replaceAll(/[^ -~]/g, '?');
  return { ...item, name: printable(item.name), image: printable(item.image) };
}
