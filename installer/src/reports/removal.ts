import { errorFrom } from '@hypersync/base';
import type { Context } from '../context.ts';
import { installedTier } from '../installed.ts';
import { deliver } from './deliver.ts';
import { composeReport, otherTierEntries } from './host-report.ts';
import { ReportState } from './report-state.ts';

/** Tells the vendor that this installation is being removed, if the operator has opted in. It never rejects. */
export async function reportRemoval(context: Context): Promise<void> {
  try {
    const state = new ReportState(context);
    const consent = await state.consent();
    const tier = installedTier(context);
    if (consent === null || tier === null || context.settings.offline !== null) return;
    // This report replaces the stored one, so it repeats the outcomes. A failure may be the reason for the removal.
    const outcomes = await state.outcomes();
    const packages = otherTierEntries(outcomes, tier);
    const report = composeReport(context, await state.reportedId(consent), outcomes);
    await deliver(context, consent, { ...report, tier, release: null, packages }, 'brief');
  } catch (thrown) {
    const message = `the removal could not be reported (${errorFrom(thrown).code}), so the vendor may still list this host`;
    context.report.progress({ event: 'warning', message });
  }
}
