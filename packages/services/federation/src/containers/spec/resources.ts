import type { HostConfig } from '../engine/api.ts';

/** Reads and writes one resource limit, with the settings that depend on it. A value of 0 or less means no limit. */
interface Resource {
  readonly read: (host: Readonly<HostConfig>) => number;
  readonly write: (host: HostConfig, limit: number) => void;
}

const DEFAULT_CPU_PERIOD = 100_000;

/** The limits that a deploy request can set. */
export const RESOURCES: Readonly<Record<'memory' | 'cpus' | 'pids', Resource>> = {
  memory: {
    read: ({ Memory = 0 }) => Memory,
    write(host, bytes) {
      const { Memory = 0, MemorySwap = 0 } = host;
      // MemorySwap includes the memory, so it has to change in proportion.
      if (MemorySwap > 0) host.MemorySwap = Memory > 0 ? Math.round((MemorySwap / Memory) * bytes) : 0;
      host.Memory = bytes;
    },
  },
  cpus: {
    read: ({ NanoCpus = 0, CpuQuota = 0, CpuPeriod }) =>
      NanoCpus > 0 ? NanoCpus / 1e9 : CpuQuota / (CpuPeriod || DEFAULT_CPU_PERIOD),
    write(host, cpus) {
      // The engine refuses a container that has both forms of the limit.
      delete host.CpuQuota;
      delete host.CpuPeriod;
      host.NanoCpus = Math.round(cpus * 1e9);
    },
  },
  pids: {
    read: ({ PidsLimit }) => PidsLimit ?? 0,
    write(host, pids) {
      host.PidsLimit = pids > 0 ? pids : null;
    },
  },
};
