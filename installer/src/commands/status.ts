import { isHyperSyncError } from '@hypersync/base';
import { fallbackIf } from '@hypersync/base/system-error';
import { endDates, type License } from '@hypersync/entitlement';
import { releaseLabel, STABLE, tierName, type TierId } from '@hypersync/manifest';
import { unlessAbsent, type TrustedCatalog } from '@hypersync/trust';
import { type Context } from '../context.ts';
import { metadataFinding } from '../diagnosis/expiry.ts';
import {
  completeFinding,
  exitCodeOf,
  failure,
  findingsText,
  pass,
  warning,
  type Finding,
} from '../diagnosis/findings.ts';
import { installationFindings, nextUpgrade, rootFindings, withdrawnIn } from '../diagnosis/health.ts';
import { describeRevokedSigners } from '../diagnosis/revoked-signers.ts';
import { checkSavedLicense } from '../diagnosis/saved-license.ts';
import { describeLag } from '../releases/behind-stable.ts';
import { intactChoice, readChoice } from '../releases/choice.ts';
import { findReleaseName } from '../releases/generation.ts';
import { declinesInForce, describeDecline } from '../releases/history.ts';
import { storedCatalog } from '../sources/revocations.ts';

/**
 * `hyper-install status`: shows what is installed, its health, withdrawn versions and expiry dates, from what is stored
 * on this host.
 * @returns The exit code of the first failed check, or 0.
 */
export async function status(context: Context): Promise<number> {
  const { environment, store } = context;
  const { root } = store;
  const now = environment.clock.now();
  const { current, generations } = store.state();
  const active = generations.find(({ id }) => id === current);
  const lock = active?.lock ?? null;
  const catalog = current === null ? null : await storedCatalog(context);
  const revocations = catalog?.revocations ?? null;
  // Loading the manifest adds the tier's role to the catalog. It is absent if the last refresh was for another tier.
  if (lock !== null) await catalog?.tierManifest(lock.tier).catch(fallbackIf(isHyperSyncError, null));
  const saved = lock === null || catalog === null ? null : await checkSavedLicense(context, lock.tier, catalog);
  const signers = lock === null || catalog === null ? null : describeRevokedSigners(lock, catalog.policy);
  const declines = declinesInForce(context);
  const name = lock && (await findReleaseName(context, lock));
  const findings = [
    ...rootFindings(context),
    ...choiceFindings(context),
    ...(lock === null || catalog === null ? [] : await lagFindings(context, catalog, lock.tier)),
    ...declines.map((one) =>
      pass('declined', `release ${one.release} ${describeDecline(one)}, and is not tried again unasked`),
    ),
    ...(await installationFindings(context, revocations)),
    ...(signers === null ? [] : [warning('signers', signers, nextUpgrade(context))]),
    ...(saved === null ? [] : [saved.finding]),
    ...(catalog === null ? [] : [metadataFinding(catalog, 'host', now)]),
  ].map((finding) => completeFinding(context, finding));
  const packages = (lock === null ? [] : [lock.runtime, ...Object.values(lock.plugins)]).map(({ name, version }) => ({
    name,
    version,
  }));
  const choice = intactChoice(context);
  const result = {
    schemaVersion: 1,
    kind: 'installation-status',
    ok: exitCodeOf(findings) === 0,
    root,
    generation: current,
    tier: lock?.tier ?? null,
    release: lock?.manifest.release ?? null,
    name,
    channel: choice?.channel ?? null,
    pin: choice?.pin ?? null,
    declined: [...new Set(declines.map(({ release }) => release))],
    declines: declines.map(({ release, contents, reason }) => ({ release, contents, reason })),
    created: lock?.created ?? null,
    health: active?.health ?? null,
    packages,
    withdrawn: withdrawnIn(lock, revocations),
    license: saved?.license == null ? null : licenseSummary(saved.license, now),
    metadata: catalog?.expiries() ?? [],
    findings,
  } as const;
  const head =
    lock === null
      ? []
      : [
          `${tierName(lock.tier)} release ${releaseLabel({ number: lock.manifest.release, name })}, installed ${lock.created}:`,
        ];
  const lines = [...head, ...packages.map(({ name, version }) => `  ${name} ${version}`), findingsText(findings)];
  context.report.result(result, lines.join('\n'));
  return exitCodeOf(findings);
}

/** Reports a choice of release that is not the default, or that cannot be read. */
function choiceFindings(context: Context): readonly Finding[] {
  try {
    const { channel, pin } = readChoice(context);
    if (pin !== null) return [pass('release', `release: pinned to ${pin}`)];
    return channel === STABLE ? [] : [pass('release', `release: follows the channel ${channel}`)];
  } catch (thrown) {
    return [failure('release', thrown)];
  }
}

/** Reports a channel that was behind `stable` at the last refresh. */
async function lagFindings(context: Context, catalog: TrustedCatalog, tier: TierId): Promise<readonly Finding[]> {
  const choice = intactChoice(context);
  if (choice?.pin !== null || choice.channel === STABLE) return [];
  const releases = await unlessAbsent(catalog.releases?.(tier));
  const lags = releases === null ? [] : await describeLag(context, releases, choice.channel);
  return lags.map((lag) =>
    warning('channel', lag, 'If the channel is not an older release line, ask your vendor about it.'),
  );
}

function licenseSummary(license: License, now: number) {
  const { customer, serial, tier, expires } = license;
  return {
    customer,
    serial,
    tier,
    state: now < expires ? 'active' : 'expired',
    ...endDates(license),
  };
}
