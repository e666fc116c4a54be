// Three services, each on its own node, apply different checks to claims and reach exactly one decision per claim.
import type { Client } from '@hypersync/client';
import { runExample } from '../cluster.ts';
import { Attestor } from './attest.ts';
import { CHECKS, CLAIMS, type Claim } from './checks.ts';

interface Decision {
  readonly accepted: boolean;
  readonly objections: readonly string[];
}

const SERVICES = Object.keys(CHECKS);

/**
 * Records this service's finding and proposes the decision if all findings are present. Several services may propose
 * it; returns true for the one that succeeds.
 */
async function examine(client: Client, service: string, claim: Claim): Promise<boolean> {
  await client.propose(`${claim.id}/${service}`, CHECKS[service]!(claim));
  const findings = await Promise.all(
    SERVICES.map(async (one) => (await client.read(`${claim.id}/${one}`)).value?.json()),
  );
  if (findings.includes(undefined)) return false;
  const objections = SERVICES.filter((_, i) => findings[i] === false);
  const decision = { accepted: objections.length < SERVICES.length / 2, objections };
  const { success } = await client.propose(`${claim.id}/decision`, decision, { expected: null });
  return success;
}

await runExample(async (clients, folder) => {
  const nodes = [...clients.values()];
  const attestors = await Attestor.joinAll(
    new Map(SERVICES.map((service, i) => [service, nodes[i % nodes.length]!])),
    folder,
  );
  for (const claim of CLAIMS) {
    const decided = await Promise.all(SERVICES.map((service, i) => examine(nodes[i % nodes.length]!, service, claim)));
    const { value } = await nodes[0]!.read(`${claim.id}/decision`);
    const { accepted, objections } = value!.json() as Decision;
    const verdict = accepted ? 'accepted' : `rejected (${objections.join(', ')})`;
    console.log(
      `${claim.id}: ${verdict}; decision written by ${decided.filter(Boolean).length} of ${SERVICES.length} services`,
    );

    await Promise.all(attestors.map((one) => one.sign(claim.id, value!.bytes)));
    const attestation = await attestors[0]!.collect(claim.id, value!.bytes, SERVICES);
    const opposite = Buffer.from(JSON.stringify({ accepted: !accepted, objections }));
    const [valid, forged] = await Promise.all(
      [value!.bytes, opposite].map((one) => attestors[1]!.verify(attestation!, one)),
    );
    console.log(`  attestation verifies for this decision: ${valid}; for the opposite: ${forged}`);
  }
});
