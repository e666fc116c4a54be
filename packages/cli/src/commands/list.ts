import type { Context } from '../context.ts';
import { withInstallation } from '../installation.ts';
import { table } from '../report.ts';
import { nodeRange } from './catalogue.ts';

/** Lists the mechanisms of the current generation. */
export function listInstalled(context: Context, flags: { readonly generation?: string }): Promise<number> {
  return withInstallation(context, flags.generation, async (host) => {
    const { generation, tier, runtimeVersion: runtime, mechanisms } = host;
    const rows = mechanisms.map((one) => [one.id, one.version, one.guarantee, one.weight, nodeRange(one)]);
    const body = { schemaVersion: 1, kind: 'mechanism-list', generation, tier, runtime, mechanisms } as const;
    context.report.result(body, `generation ${generation}, tier ${tier}, runtime ${runtime}\n${table(rows)}`);
    return 0;
  });
}
