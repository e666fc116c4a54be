import { ERRORS, isHyperSyncError } from '@hypersync/base';
import { parseTier, type TierId } from '@hypersync/manifest';
import type { Context } from '../context.ts';
import { licenseFinding, metadataFinding } from '../diagnosis/expiry.ts';
import { completeFinding, exitCodeOf, failure, findingsText, pass, type Finding } from '../diagnosis/findings.ts';
import { installationFindings, rootFindings } from '../diagnosis/health.ts';
import { FREE_TIER, installedTier, licenseAction } from '../installed.ts';
import { openOrigin, type Origin } from '../sources/origin.ts';
import { preflight } from '../planning/preflight.ts';
import { withRepairHint } from '../diagnosis/repair-hint.ts';
import { newestRevocations } from '../sources/revocations.ts';

/**
 * `hyper-install doctor`: checks the machine, registry, license and installation without installing anything.
 * @returns The exit code of the first failed check, or 0.
 */
export async function doctor(context: Context): Promise<number> {
  const { settings, store, report } = context;
  const tier = settings.tier === null ? (installedTier(context) ?? FREE_TIER) : parseTier(settings.tier);
  const found = [...rootFindings(context), ...(await catalogFindings(context, tier))];
  if (store.state().current !== null)
    found.push(...(await installationFindings(context, await newestRevocations(context))));
  const findings = found.map((finding) => completeFinding(context, finding));
  const exitCode = exitCodeOf(findings);
  report.result(
    { schemaVersion: 1, kind: 'doctor', ok: exitCode === 0, tier, findings } as const,
    findingsText(findings),
  );
  return exitCode;
}

/** Checks the license, registry and machine. If the license check fails, the others are run for the free tier. */
async function catalogFindings(context: Context, tier: TierId): Promise<readonly Finding[]> {
  try {
    const origin = await openOrigin(context, tier, licenseAction(context, tier));
    const { license, decision } = origin;
    return [
      license === null
        ? pass('license', `license: ${decision.state}; ${decision.reason}`)
        : licenseFinding(license, context.environment.clock.now()),
      ...(await originFindings(context, origin)),
    ];
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || !thrown.code.startsWith('HS-13')) return [failure('registry', thrown)];
    const rest = tier === FREE_TIER ? [] : await catalogFindings(context, FREE_TIER);
    return [failure('license', withRepairHint(context, thrown)), ...rest.filter(({ id }) => id !== 'license')];
  }
}

async function originFindings(context: Context, origin: Origin): Promise<readonly Finding[]> {
  try {
    const { catalog, registry } = origin;
    const { offline } = context.settings;
    const source = offline === null ? `${registry} is reachable` : `${offline} has not expired`;
    const { manifest } = origin.manifest;
    const neededBytes = [manifest.runtime, ...manifest.plugins]
      .flatMap((entry) => [entry.tarball.size, ...entry.files.map((file) => file.size)])
      .reduce((sum, bytes) => sum + bytes, 0);
    const checks = preflight(context, manifest, { neededBytes, latestSignedTime: catalog.latestSignedTime });
    return [
      pass('registry', `${source}; root ${catalog.rootVersion}, release ${manifest.release}`),
      metadataFinding(catalog, offline === null ? 'registry' : 'bundle', context.environment.clock.now()),
      ...checks.map((check): Finding => ({ ...check, fix: check.code === null ? null : ERRORS[check.code].hint })),
    ];
  } finally {
    await origin.close();
  }
}
