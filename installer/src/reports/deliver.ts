import { codes, HyperSyncError, isHyperSyncError, LIMITS, sha256Hex, toUtf8 } from '@hypersync/base';
import type { HostReport } from '@hypersync/base/host-report';
import { parseCertificates, parseSecret, readSecretFile, secretOf, type Secret } from '@hypersync/registry-client';
import { anchorOf, type Context } from '../context.ts';
import { readInput } from '../input-file.ts';
import { knownAddress } from '../sources/moved-registry.ts';
import { abortableLookup } from './abortable-lookup.ts';
import { reportText } from './host-report.ts';
import { ReportState, type Consent } from './report-state.ts';

/** How long a command such as `upgrade` waits for the delivery of its report. */
const DEADLINE_MS = 1500;

/** Returns the URL of the registry that receives the reports. */
export function destinationOf(context: Context, consent: Consent | null): string {
  return knownAddress(context, consent?.to ?? anchorOf(context).registry);
}

/** Returns a report's digest, which shows whether the report has changed since the last delivery. */
export function digestOf(report: HostReport): string {
  return sha256Hex(toUtf8(reportText(report)));
}

/** Identifies the license that a report would be sent with now. Returns null if it would be sent without one. */
export async function currentLicenseDigest(context: Context): Promise<string | null> {
  return licenseDigest(await licenseOf(context));
}

function licenseDigest(license: Secret | null): string | null {
  return license && sha256Hex(toUtf8(license.reveal()));
}

/**
 * Sends a report, and records that the registry has accepted it.
 * @param effort `brief` makes one attempt with a short deadline. `normal` applies the settings for the network.
 * @throws HS-14xx, or HS-1640 if the registry does not accept reports.
 */
export async function deliver(
  context: Context,
  consent: Consent,
  report: HostReport,
  effort: 'brief' | 'normal',
): Promise<void> {
  const { environment, settings } = context;
  const { ca } = settings;
  const address = destinationOf(context, consent);
  const options = {
    address,
    token: await licenseOf(context),
    ...(ca !== null && { ca: parseCertificates(readInput(environment, ca, LIMITS.certificateBundleBytes), ca) }),
    environment: environment.env,
    network: effort === 'brief' ? { retries: 0 } : settings.network,
    signal: AbortSignal.any([
      environment.interrupted,
      ...(effort === 'brief' ? [AbortSignal.timeout(DEADLINE_MS)] : []),
    ]),
  };
  const registry = await environment.openRegistry(
    {
      ...options,
      kind: 'hypersync',
      partials: null,
      ...(effort === 'brief' && { lookup: abortableLookup(options.signal) }),
    },
    async () => new Map(),
  );
  try {
    if (registry.sendReport === undefined) throw notAccepted(address);
    await registry.sendReport(toUtf8(reportText(report)));
  } catch (thrown) {
    if (options.signal.aborted && !environment.interrupted.aborted)
      throw new HyperSyncError(codes.registryTimeout, `${address} did not answer within ${DEADLINE_MS} ms.`);
    const status = isHyperSyncError(thrown) ? thrown.details['status'] : null;
    throw status === 404 || status === 405 ? notAccepted(address) : thrown;
  } finally {
    await registry.close();
  }
  await new ReportState(context).keepDelivery({
    sha256: digestOf(report),
    license: licenseDigest(options.token),
    at: new Date(environment.clock.now()).toISOString(),
  });
}

function notAccepted(address: string): HyperSyncError {
  return new HyperSyncError(codes.reportsNotAccepted, `${address} does not accept reports.`);
}

/**
 * Returns the license to send with a report. The saved license is preferred, because it has been verified. After a
 * failed first installation no license is saved, so the license from the settings is used.
 */
async function licenseOf({ store, settings: { license } }: Context): Promise<Secret | null> {
  const saved = store.readLicense();
  if (saved !== null) return secretOf(saved);
  if (license === null) return null;
  return 'file' in license ? readSecretFile(license.file) : parseSecret(license.text, license.source);
}
