// Collects a 3-of-5 ML-DSA-87 multi-signature from agents, of which one is silent and one signs the wrong bytes.
// With a NATS server as its argument, the signers and the collector use separate gateways.
import { createHash, generateKeyPairSync } from 'node:crypto';
import { openGateway } from '@hypersync/agents';
import { WeightTable } from '@hypersync/consensus-kit';
import { MultiSignatureManager } from '@hypersync/governance';
import { multiSignatureDriver } from '@hypersync/host';

const servers = process.argv.slice(2);
const options = servers.length === 0 ? {} : { nats: { servers, namespace: 'agent-signatures' } };
const signers = await openGateway(options);
const collector = servers.length === 0 ? signers : await openGateway(options);

const newDriver = () => multiSignatureDriver(generateKeyPairSync('ml-dsa-87').privateKey);
const drivers = new Map(['a', 'b', 'c', 'd', 'e'].map((name) => [`signer-${name}`, newDriver()]));

// The committee's public keys come from configuration. The registry only says which signers are online.
const committee = new MultiSignatureManager({
  members: new WeightTable([...drivers.keys()].map((id) => ({ id, weight: 1 }))),
  config: { domain: 'release-approval', threshold: 3, weight: null },
});
for (const [id, { publicKey }] of drivers) committee.registerPublicKey(id, publicKey);

const hashOf = (statement: Uint8Array | string): Uint8Array => createHash('sha512').update(statement).digest();

for (const [id, driver] of drivers) {
  await signers.register({ id, capabilities: ['sign'] }, ({ payload }) => {
    if (id === 'signer-b') return new Promise(() => {});
    return driver.sign(committee.bytesToSign(hashOf(id === 'signer-d' ? 'Something else' : payload)));
  });
}

const statement = 'Release 1.4.0 is approved.';
const hash = hashOf(statement);
const verifier = newDriver();

async function collectFrom(signer: string): Promise<string> {
  // A signer that fails in any way counts as absent, because the others can still reach the threshold.
  const signature = await collector.request(signer, statement, { timeoutMs: 3000 }).catch(() => null);
  if (signature === null) return `${signer}: no reply`;
  const check = committee.addPartialSignature(hash, { signer, signature });
  if (typeof check === 'string') return `${signer}: ${check}`;
  const isValid = await verifier.verify(check);
  committee.answerVerification(check.id, isValid);
  return `${signer}: ${isValid ? 'valid' : 'invalid'} signature`;
}

/** Verifies an encoded multi-signature on a statement, using only the public keys. */
async function verify(encoded: Uint8Array, claimed: string): Promise<boolean> {
  const aggregate = committee.decodeAggregated(encoded);
  const checks = aggregate && committee.verifyAggregatedSignature({ ...aggregate, messageHash: hashOf(claimed) });
  if (checks === null || typeof checks === 'string') return false;
  const outcomes = await Promise.all(
    checks.requests.map(async (check) => committee.answerVerification(check.id, await verifier.verify(check))),
  );
  return outcomes.some((outcome) => outcome?.kind === 'aggregate' && outcome.valid);
}

committee.openAggregation(hash);
const { agents } = await collector.find({ capability: 'sign' });
console.log((await Promise.all(agents.map(({ id }) => collectFrom(id)))).sort().join('\n'));
await Promise.all([signers.close(), collector.close()]);

const aggregate = committee.finalizeAggregation(hash);
if (aggregate === null) {
  console.error('Too few agents signed.');
  process.exit(1);
}
const encoded = committee.encodeAggregated(aggregate);
console.log(`Signed by ${aggregate.partials.map(({ signer }) => signer).join(', ')}`);
console.log(`Valid for the statement: ${await verify(encoded, statement)}`);
console.log(`Valid for another statement: ${await verify(encoded, 'Release 1.5.0 is approved.')}`);
