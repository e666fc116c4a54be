import type { DeploymentStore } from '../../src/protocol/workload.ts';

/** A store whose records and failures a test sets directly. */
export class MemoryStore implements DeploymentStore {
  records = new Map<string, string>();
  failure: Error | null = null;
  reads = 0;

  async list(): Promise<ReadonlyMap<string, string>> {
    if (this.failure !== null) throw this.failure;
    this.reads++;
    return new Map(this.records);
  }

  async put(name: string, record: string): Promise<void> {
    if (this.failure !== null) throw this.failure;
    this.records.set(name, record);
  }

  async delete(name: string): Promise<void> {
    this.records.delete(name);
  }
}
