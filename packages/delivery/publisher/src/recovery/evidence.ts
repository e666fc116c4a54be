/** @file Keeps the evidence policy of a recovered workspace acceptable to the hosts. */
import type { SignedEvidence } from '@hypersync/manifest';
import type { PolicyContent } from '../additional-evidence/policy.ts';
import { policyIn } from '../additional-evidence/sign-policy.ts';
import { recoveryRefused } from './seen-metadata.ts';

/** Returns the policy with the highest version. */
export function newestEvidence(candidates: readonly (SignedEvidence | undefined)[]): SignedEvidence | undefined {
  const present = candidates.filter((one) => one !== undefined);
  return present.toSorted((a, b) => policyIn(a).version - policyIn(b).version).at(-1);
}

/** Throws HS-1746 if the restored settings would drop a demand, which hosts then refuse. */
export function checkDemands(published: SignedEvidence | undefined, next: PolicyContent): void {
  if (published === undefined) return;
  const kept = new Set(demandsOf(next));
  const dropped = demandsOf(policyIn(published)).filter((demand) => !kept.has(demand));
  if (dropped.length === 0) return;
  throw recoveryRefused(
    `The published tiers demand evidence that the restored settings do not provide: ${dropped.join(', ')}.`,
    'Repeat hyper-publish sigstore set, or pass --token for the package key. To drop the demands, pass --allow-weaker-evidence.',
  );
}

function demandsOf({ tiers }: PolicyContent): readonly string[] {
  return Object.entries(tiers).flatMap(([tier, demand]) =>
    Object.entries(demand).flatMap(([name, isDemanded]) => (isDemanded ? [`${name} in ${tier}`] : [])),
  );
}
