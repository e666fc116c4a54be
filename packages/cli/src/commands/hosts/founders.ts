import { usageError, type Context } from '../../context.ts';
import { reportDryRun } from '../../remote/epoch-change.ts';
import { quotedList } from '../../report.ts';
import { requireIssuer, runIssuer, stopIssuer } from './host-issuer.ts';
import { lockHost, requireServices } from './machine.ts';

/** `members remove` in a cluster that still waits for founders. It makes room for other hosts. */
export async function removeFounders(context: Context, names: readonly string[], isDryRun: boolean): Promise<number> {
  requireServices(context, 'members remove');
  using _ = lockHost();
  const issuer = requireIssuer('members remove');
  // The service must not complete the founding in between.
  if (!isDryRun) await stopIssuer(context);
  try {
    const { founders, expect, localMember, mechanism } = issuer.readState();
    if (founders.length >= expect)
      throw usageError('All founders have joined.', 'Repeat the command once the node runs.');
    const others = founders.map(({ id }) => id).filter((id) => id !== localMember);
    if (!names.every((name) => others.includes(name)))
      throw usageError(`The other founders are: ${quotedList(others) || 'none'}.`, 'Name only those.');
    if (isDryRun) return reportDryRun(context, { epoch: 1, mechanism, effect: 'planned' });
    issuer.dropFounders(names);
    context.report.result(
      { schemaVersion: 1, kind: 'migrated', changed: true, epoch: 1, mechanism, effect: 'migrated' },
      `The cluster will be founded without ${quotedList(names)}. If such a host returns, run sudo hypersync leave on it.`,
    );
    return 0;
  } finally {
    if (!isDryRun) await runIssuer(context);
  }
}
