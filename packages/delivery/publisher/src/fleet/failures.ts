import type { Failure, StoredReport } from '@hypersync/base/host-report';

/** A failure of one release on one host. */
export interface HostFailure {
  readonly release: number;
  /** Null for a host without a license. */
  readonly customer: string | null;
  readonly installation: string;
  readonly result: Failure;
  readonly code: string | null;
  /** The time according to the host. */
  readonly at: string;
  /** Whether the host has since installed that release after all. */
  readonly recovered: boolean;
}

/** Lists the last failure of each release that a host has reported. It goes by their order, not by the host's clock. */
export function failuresIn({ license, report: { installation, outcomes } }: StoredReport): readonly HostFailure[] {
  const customer = license?.customer ?? null;
  const failures = new Map<number, HostFailure>();
  for (const { release, result, code, at } of outcomes) {
    const earlier = failures.get(release);
    if (result !== 'installed')
      failures.set(release, { release, customer, installation, result, code, at, recovered: false });
    else if (earlier !== undefined) failures.set(release, { ...earlier, recovered: true });
  }
  return [...failures.values()];
}

/** Lists the distinct customers of hosts or failures, in order. Hosts without a license have none. */
export function customersOf(entries: readonly { readonly customer: string | null }[]): readonly string[] {
  return [...new Set(entries.flatMap(({ customer }) => customer ?? []))].sort();
}
