import { REPORTS_PATH, type HostReport } from '@hypersync/base/host-report';

/** Returns a valid report of the host with this number. */
export function hostReport(host: number, fields: Partial<HostReport> = {}): HostReport {
  return {
    schemaVersion: 1,
    kind: 'host-report',
    installation: host.toString(16).padStart(32, '0'),
    installer: '0.3.0',
    tier: 'core',
    channel: 'stable',
    pinned: false,
    release: 1,
    packages: { '@hypersync/mechanism-gossip': '1.0.0' },
    outcomes: [],
    ...fields,
  };
}

/** Posts a report, or a string as it is. Returns the status, and the error's code if there is one. */
export async function postReport(
  address: string,
  body: unknown,
  token: string | null,
): Promise<{ readonly status: number; readonly code?: string }> {
  const response = await fetch(`${address}/${REPORTS_PATH}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...(token !== null && { authorization: `Bearer ${token}` }) },
    body: typeof body === 'string' ? body : JSON.stringify(body),
  });
  const { status } = response;
  return status === 204 ? { status } : { status, code: ((await response.json()) as { code: string }).code };
}
