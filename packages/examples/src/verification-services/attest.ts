// Produces an attestation: a decision signed by two of the three services with ML-DSA-87, a post-quantum signature
// scheme. Anyone with the public keys can verify it offline. The cluster stores only public keys and signatures.
import { createHash, createPrivateKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '@hypersync/client';
import { WeightTable } from '@hypersync/consensus-kit';
import { MultiSignatureManager } from '@hypersync/governance';
import { multiSignatureDriver, type MultiSignatureDriver } from '@hypersync/host';

const hashOf = (decision: Uint8Array): Uint8Array => createHash('sha512').update(decision).digest();

/** One service's part in attestations: it signs decisions, and collects and verifies the services' signatures. */
export class Attestor {
  readonly #client: Client;
  readonly #service: string;
  readonly #driver: MultiSignatureDriver;
  readonly #committee: MultiSignatureManager;

  private constructor(client: Client, service: string, driver: MultiSignatureDriver, committee: MultiSignatureManager) {
    this.#client = client;
    this.#service = service;
    this.#driver = driver;
    this.#committee = committee;
  }

  /**
   * Publishes each service's public key and creates its attestor. The write succeeds only if no key is published yet.
   */
  static async joinAll(clients: ReadonlyMap<string, Client>, folder: string): Promise<Attestor[]> {
    const drivers = [...clients.keys()].map((service) => multiSignatureDriver(keyIn(join(folder, `${service}.key`))));
    const services = [...clients].map(([service, client], i) => ({ service, client, driver: drivers[i]! }));
    for (const { service, client, driver } of services)
      await client.propose(`key/${service}`, driver.publicKey, { expected: null });
    return Promise.all(
      services.map(async ({ service, client, driver }) => {
        return new Attestor(client, service, driver, await committeeOf(client, [...clients.keys()]));
      }),
    );
  }

  async sign(id: string, decision: Uint8Array): Promise<void> {
    const signature = await this.#driver.sign(this.#committee.bytesToSign(hashOf(decision)));
    await this.#client.propose(`${id}/signed/${this.#service}`, signature);
  }

  /** Aggregates the published signatures, ignoring invalid ones. Returns null if too few services have signed. */
  async collect(id: string, decision: Uint8Array, services: readonly string[]): Promise<Uint8Array | null> {
    const hash = hashOf(decision);
    this.#committee.openAggregation(hash);
    for (const signer of services) {
      const { value } = await this.#client.read(`${id}/signed/${signer}`);
      const request = value && this.#committee.addPartialSignature(hash, { signer, signature: value.bytes });
      if (typeof request !== 'object') continue;
      this.#committee.answerVerification(request.id, await this.#driver.verify(request));
    }
    const whole = this.#committee.finalizeAggregation(hash);
    return whole && this.#committee.encodeAggregated(whole);
  }

  /** Verifies an attestation of a decision, using only the public keys. */
  async verify(attestation: Uint8Array, decision: Uint8Array): Promise<boolean> {
    const read = this.#committee.decodeAggregated(attestation);
    if (read === null || Buffer.compare(read.messageHash, hashOf(decision)) !== 0) return false;
    const asked = this.#committee.verifyAggregatedSignature(read);
    if (typeof asked === 'string') return false;
    const answers = await Promise.all(
      asked.requests.map(async (one) => this.#committee.answerVerification(one.id, await this.#driver.verify(one))),
    );
    return answers.some((outcome) => outcome?.kind === 'aggregate' && outcome.valid);
  }
}

/** Loads a private key, or generates it on first use and saves it with mode 0600. */
function keyIn(file: string): KeyObject {
  if (existsSync(file)) return createPrivateKey(readFileSync(file));
  const { privateKey } = generateKeyPairSync('ml-dsa-87');
  writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  return privateKey;
}

async function committeeOf(client: Client, services: readonly string[]): Promise<MultiSignatureManager> {
  const members = new WeightTable(services.map((id) => ({ id, weight: 1 })));
  const committee = new MultiSignatureManager({
    members,
    config: { domain: 'verification-services', threshold: 2, weight: null },
  });
  for (const service of services) {
    const { value } = await client.read(`key/${service}`);
    committee.registerPublicKey(service, value!.bytes);
  }
  return committee;
}
