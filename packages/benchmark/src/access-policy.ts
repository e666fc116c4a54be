import { AccessGuard, permissionsForProposal } from '@hypersync/access';
import { codes } from '@hypersync/base';
import { AccessController, Policy } from '@hypersync/compliance/access';
import { median, type BenchmarkRow } from './result.ts';

const RULES = 200;
const KEYS = Array.from({ length: 1000 }, (_, i) => `acme/${i % RULES}/key-${i}`);
const PASSES = 200;
const ROUNDS = 9;

/** Returns a policy whose rules all have a tenant prefix, a network and a time condition. */
function largePolicy(): Promise<Policy> {
  const rules = Array.from({ length: RULES }, (_, i) => ({
    name: `r${i}`,
    effect: 'allow',
    actions: ['keys:*'],
    prefixes: [`\${tenant}/${i}/`],
    networks: ['10.0.0.0/8'],
    time: { not_before: '2020-01-01T00:00:00Z' },
  }));
  const principals = { shop: { tenant: 'acme', roles: [] } };
  return Policy.parse(JSON.stringify({ version: 1, principals, rules }), 'policy');
}

function microsPerDecision(guard: AccessGuard): number {
  const before = process.cpuUsage();
  for (let pass = 0; pass < PASSES; pass++)
    for (const key of KEYS) guard.require(permissionsForProposal(key, false, false));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / PASSES / KEYS.length;
}

/** Measures the CPU time that an access policy adds to a write once its verdicts are cached. */
export async function accessPolicyRows(): Promise<readonly BenchmarkRow[]> {
  const controller = new AccessController(await largePolicy(), { audit: null });
  const requester = { name: 'shop', role: 'write', address: '10.0.0.1' } as const;
  const guard = new AccessGuard(controller, requester, { code: codes.clientForbidden, refused: () => {} });
  // The first round fills the cache.
  microsPerDecision(guard);
  const ours = median(Array.from({ length: ROUNDS }, () => microsPerDecision(guard)));
  controller.close();
  const what = `CPU time of a cached decision, ${RULES} rules`;
  return [{ group: 'access-policy', what, unit: 'µs', ours, peer: null, budget: null }];
}
