import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { hasContent } from '@hypersync/store';
import type { Context } from '../context.ts';
import { verifyWithAdvice } from '../diagnosis/license-advice.ts';
import { writeOutput } from '../output-file.ts';
import { describeReplacement, followLicense, sourceOf } from '../sources/successors.ts';
import { describeLicense, readToken } from './license.ts';
import { withRefreshedCatalog } from './refresh.ts';
import { refuseOutOfDate } from './renewal.ts';

/**
 * `hyper-install license FILE --refresh --out NEW`: verifies a license, and writes its last started successor, or the
 * license itself if it has none. It neither needs nor changes an installation.
 */
export async function writeLicenseFile(context: Context, out: string, refresh: boolean): Promise<number> {
  const { environment, settings, report } = context;
  if (!refresh || settings.license === null) {
    throw new HyperSyncError(codes.invalidUsage, '--out needs a license file, and --refresh or --offline.', {
      hint: 'Run hyper-install license old.jwt --refresh --out new.jwt.',
    });
  }
  const given = await readToken(settings.license);
  const { source, line } = await withRefreshedCatalog(
    context,
    async (catalog) => {
      const source = sourceOf(catalog);
      const first = { token: given, license: await verifyWithAdvice(given, source.keys) };
      return { source, line: await followLicense(context, first, source) };
    },
    { readOnly: true },
  );
  const [first] = line;
  const { token, license } = line.at(-1) ?? first;
  refuseOutOfDate(context, license, source);
  const bytes = toUtf8(`${token}\n`);
  const changed = !hasContent(environment.fs, out, bytes);
  if (changed) writeOutput(context, out, bytes, 0o600);
  const replaces = line.length > 1 ? first.license.serial : null;
  const { facts, lines } = describeLicense(context, source, license, `is in ${out}. It covers`);
  report.result(
    { schemaVersion: 1, kind: 'license-file', file: out, changed, replaces, license: facts },
    [...(replaces === null ? [] : [describeReplacement(first.license, license)]), ...lines].join('\n'),
  );
  return 0;
}
