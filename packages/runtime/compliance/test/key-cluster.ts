import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { PersonalDataService, type RecordStore, type StoredRecord } from '../src/personal-data/index.ts';

export const ALICE = { subject: 'alice', purpose: 'billing', name: 'address' };
export const value = Buffer.from('12 Harbour Road');

/** A linearizable store in memory, with pages of two records. */
class Records implements RecordStore {
  all = new Map<string, StoredRecord>();
  #revision = 0;
  checkAvailable(): void {}
  get = async (key: string) => this.all.get(key);
  list = async (prefix: string, { after }: { after: string }) => {
    const keys = [...this.all.keys()].filter((key) => key.startsWith(prefix) && key > after).sort();
    return { records: keys.slice(0, 2).map((key) => this.all.get(key)!), more: keys.length > 2 };
  };
  put = async (key: string, bytes: Uint8Array, replaced: readonly string[]) => {
    for (const other of replaced) this.all.delete(other);
    this.all.set(key, { key, value: bytes, revision: ++this.#revision });
  };
  deletePrefix = async (prefix: string) =>
    [...this.all.keys()].filter((key) => key.startsWith(prefix) && this.all.delete(key)).length;
}

/** Members with real key files. Changing `ids` changes the members. One in `cut` can neither call nor be called. */
export async function cluster(ids = ['a', 'b', 'c']) {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-personal-'));
  const store = new Records();
  const cut = new Set<string>();
  const clocks: Record<string, number> = Object.fromEntries('abcde'.split('').map((id) => [id, 1e12]));
  const expired: string[] = [];
  const services: Record<string, PersonalDataService> = {};
  const file = (id: string): string => join(folder, id, 'keys');
  const start = async (self: string, whileStopped = (): void => {}): Promise<void> => {
    await services[self]?.close();
    whileStopped();
    const call = (to: string, request: Uint8Array): Promise<Uint8Array> =>
      cut.has(to) || cut.has(self) ? Promise.reject(new Error('It is cut off.')) : services[to]!.answer(request);
    services[self] = await PersonalDataService.open({
      directory: join(folder, self),
      members: { self, ids: () => ids, call },
      store,
      clock: { now: () => clocks[self]! },
      onExpiry: (keyIds) => expired.push(...keyIds),
      onError: () => {},
    });
  };
  const maintain = async (): Promise<void> => {
    for (const service of Object.values(services)) await service.maintain();
  };
  for (const id of ids) await start(id);
  await maintain();
  onTestFinished(async () => {
    for (const service of Object.values(services)) await service.close();
    rmSync(folder, { recursive: true });
  });
  const advance = (ms: number): void => Object.keys(clocks).forEach((id) => (clocks[id]! += ms));
  const at = (id: string) => services[id]!.data;
  return { ids, at, services, store, cut, clocks, advance, expired, file, start, maintain };
}
