import { codes, errorFrom, HyperSyncError, systemRandom, toHex } from '@hypersync/base';
import type { HostReport } from '@hypersync/base/host-report';
import { parseAddress } from '@hypersync/registry-client';
import { anchorOf, type Context } from '../context.ts';
import { hasConsentFile } from '../reports/consent-file.ts';
import { deliver, destinationOf, digestOf } from '../reports/deliver.ts';
import { composeReport, reportText } from '../reports/host-report.ts';
import { ReportState, type Consent } from '../reports/report-state.ts';
import { completeCommands } from '../suggest.ts';

/** The placeholder that a report shows as its installation ID until the operator opts in. */
const NO_INSTALLATION = '0'.repeat(32);

/** `hyper-install reports`: gives, shows or withdraws the consent to reports, and prints or sends the report. */
export async function reports(context: Context, action: string, to: string | null): Promise<number> {
  anchorOf(context);
  if (to !== null && action !== 'enable')
    throw new HyperSyncError(codes.invalidUsage, '--to can be used only with hyper-install reports enable.');
  const state = new ReportState(context);
  const [before, hadFile] = [await state.consent(), hasConsentFile(context)];
  if (action === 'enable') await enable(context, state, to);
  if (action === 'disable') await state.clear();
  const consent = await state.consent();
  if (consent === null && hasConsentFile(context)) {
    const message =
      'the saved consent is damaged, so nothing is sent; run hyper-install reports enable to give it again';
    context.report.progress({ event: 'warning', message: completeCommands(context, message) });
  }
  const outcomes = consent === null ? [] : await state.outcomes();
  const report = composeReport(context, consent === null ? NO_INSTALLATION : await state.reportedId(consent), outcomes);
  if (action === 'send') await send(context, consent, report);
  if (action === 'enable') await sendFirst(context, consent, report);
  const delivery = consent === null ? null : await state.delivery();
  const status: Status = {
    enabled: consent !== null,
    since: consent?.since ?? null,
    destination: destinationOf(context, consent),
    delivered: delivery?.at ?? null,
    pending: consent !== null && delivery?.sha256 !== digestOf(report),
  };
  const isOtherConsent = hadFile !== hasConsentFile(context) || JSON.stringify(before) !== JSON.stringify(consent);
  const changed = action === 'send' || isOtherConsent;
  const text = action === 'show' ? reportText(report) : statusText(status);
  context.report.result(
    { schemaVersion: 1, kind: 'reports', changed, ...status, report },
    action === 'show' ? text : completeCommands(context, text),
  );
  return 0;
}

interface Status {
  readonly enabled: boolean;
  readonly since: string | null;
  readonly destination: string;
  readonly delivered: string | null;
  readonly pending: boolean;
}

async function enable({ store, settings, environment }: Context, state: ReportState, to: string | null): Promise<void> {
  if (to !== null) parseAddress(to);
  const giveConsent = async (): Promise<void> => {
    const given = await state.consent();
    if (given === null) await state.clear();
    const since = new Date(environment.clock.now()).toISOString();
    const consent = given ?? { installation: toHex(systemRandom.bytes(16)), since, to };
    await state.bindToMachine(consent);
    await state.giveConsent({ ...consent, to: to ?? consent.to });
  };
  // Writing through the store prepares an empty root, and refuses a directory that is not an installation.
  await store.write('reports', giveConsent, { waitMs: settings.waitMs });
}

async function send(context: Context, consent: Consent | null, report: HostReport): Promise<void> {
  if (consent === null) throw new HyperSyncError(codes.reportsDisabled, `Reports are off for ${context.store.root}.`);
  if (context.settings.offline !== null) {
    throw new HyperSyncError(codes.invalidUsage, 'An offline bundle is configured, so no connection is opened.', {
      hint: 'Unset HYPERSYNC_OFFLINE, or remove offline from the configuration file.',
    });
  }
  await deliver(context, consent, report, 'normal');
}

/** Tells the vendor what is installed already. The consent stands even if that fails. */
async function sendFirst(context: Context, consent: Consent | null, report: HostReport): Promise<void> {
  if (consent === null || report.release === null || context.settings.offline !== null) return;
  try {
    await deliver(context, consent, report, 'brief');
  } catch (thrown) {
    const message = `the first report is left for later (${errorFrom(thrown).code}); hyper-install reports send tries again and explains`;
    context.report.progress({ event: 'warning', message: completeCommands(context, message) });
  }
}

function statusText({ enabled, since, destination, delivered, pending }: Status): string {
  if (!enabled) {
    return [
      'Reports are off. Nothing is sent.',
      'To see what would be sent: hyper-install reports show',
      `To send reports to ${destination}: hyper-install reports enable`,
    ].join('\n');
  }
  const last = delivered === null ? 'No report has been delivered yet.' : `The last one was delivered at ${delivered}.`;
  return [
    `Reports to ${destination} have been on since ${since}. ${last}`,
    ...(pending
      ? ['A report waits for the next installation, upgrade or rollback. To send it now: hyper-install reports send']
      : []),
    'To see what is sent: hyper-install reports show',
    'To stop: hyper-install reports disable',
  ].join('\n');
}
