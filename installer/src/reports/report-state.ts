/**
 * @file What an installation remembers about reports to the vendor. This state belongs to the installation and not to a
 * generation, so it survives upgrades and rollbacks. The consent has its own file, so that a running upgrade cannot
 * write back a consent that the operator has just withdrawn.
 */
import { isHyperSyncError, parseJson, sha256Hex, systemRandom, toHex, toUtf8 } from '@hypersync/base';
import { FAILURES, MAX_OUTCOMES, MAX_REPORT_BYTES } from '@hypersync/base/host-report';
import { TIERS } from '@hypersync/manifest';
import { fileMetadataStore, type FileMetadataStore } from '@hypersync/store';
import type { Context } from '../context.ts';
import { CONSENT_FILE } from './consent-file.ts';
import type { RecordedOutcome } from './outcome.ts';

/** The operator's consent to reports. `installation` is the random ID under which the host reports. */
export interface Consent {
  readonly installation: string;
  readonly since: string;
  /** The registry that receives the reports, or null for the vendor's. */
  readonly to: string | null;
}

/** The last report that the registry accepted. */
export interface Delivery {
  readonly sha256: string;
  /** The SHA-256 of the license that was sent with the report, if any. */
  readonly license: string | null;
  readonly at: string;
}

type Fields = Readonly<Record<string, unknown>>;

const OUTCOMES_FILE = 'report-outcomes.json';
const DELIVERY_FILE = 'report-delivery.json';
const MACHINE_FILE = 'report-machine.json';
const INSTANT = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{3})?Z$/;

/** Reads and writes the files. A damaged file counts as absent, so damage never turns reports on. */
export class ReportState {
  readonly #files: FileMetadataStore;
  readonly #machine: () => string;

  constructor({ store, environment }: Context) {
    this.#files = fileMetadataStore(`${store.root}/trust`, environment.fs);
    this.#machine = environment.machine.identity ?? (() => '');
  }

  /** Returns null if no consent is stored. A damaged record counts as none, so no report is sent. */
  async consent(): Promise<Consent | null> {
    const { installation, since, to } = await this.#read(CONSENT_FILE);
    if (!matches(installation, /^[0-9a-f]{32}$/) || !matches(since, INSTANT)) return null;
    return to === null || typeof to === 'string' ? { installation, since, to } : null;
  }

  async giveConsent(consent: Consent): Promise<void> {
    await this.#files.remove(DELIVERY_FILE);
    await this.#write(CONSENT_FILE, consent);
  }

  /** Records that the consent's ID belongs to this machine, unless the ID is already bound to a machine. */
  async bindToMachine(consent: Consent): Promise<void> {
    if ((await this.#binding(consent)) !== null) return;
    const salt = toHex(systemRandom.bytes(16));
    await this.#write(MACHINE_FILE, { installation: consent.installation, salt, machine: this.#machineDigest(salt) });
  }

  /**
   * Returns the ID under which this host reports. A copy of the installation on another machine has an ID of its own.
   * The salt is never sent, so that ID tells the vendor nothing about the machine.
   */
  async reportedId(consent: Consent): Promise<string> {
    const binding = await this.#binding(consent);
    if (binding === null) return consent.installation;
    const digest = this.#machineDigest(binding.salt);
    return digest === binding.machine ? consent.installation : digest;
  }

  /** Withdraws the consent and forgets what was not sent. It only removes files, so it works on a full disk. */
  async clear(): Promise<void> {
    for (const name of [CONSENT_FILE, OUTCOMES_FILE, DELIVERY_FILE, MACHINE_FILE]) await this.#files.remove(name);
  }

  async outcomes(): Promise<readonly RecordedOutcome[]> {
    const { outcomes } = await this.#read(OUTCOMES_FILE);
    return Array.isArray(outcomes) ? outcomes.flatMap(parseOutcome).slice(-MAX_OUTCOMES) : [];
  }

  keepOutcomes(outcomes: readonly RecordedOutcome[]): Promise<void> {
    return this.#write(OUTCOMES_FILE, { outcomes });
  }

  /** Returns the last delivery, or null if its record is missing or damaged. The report is then sent again. */
  async delivery(): Promise<Delivery | null> {
    const { sha256, license, at } = await this.#read(DELIVERY_FILE);
    if (typeof sha256 !== 'string' || !matches(at, INSTANT)) return null;
    return { sha256, license: typeof license === 'string' ? license : null, at };
  }

  keepDelivery(delivery: Delivery): Promise<void> {
    return this.#write(DELIVERY_FILE, delivery);
  }

  /**
   * Reads the machine to which this consent is bound. A binding for another consent is ignored, because an installer of
   * release 0.4.0 leaves the file behind when it withdraws a consent.
   */
  async #binding(consent: Consent): Promise<{ readonly salt: string; readonly machine: string } | null> {
    const { installation, salt, machine } = await this.#read(MACHINE_FILE);
    const isValid = installation === consent.installation && typeof salt === 'string' && typeof machine === 'string';
    return isValid ? { salt, machine } : null;
  }

  #machineDigest(salt: string): string {
    return sha256Hex(toUtf8(`${salt}\n${this.#machine()}`)).slice(0, 32);
  }

  async #read(name: string): Promise<Fields> {
    const bytes = await this.#files.read(name);
    if (bytes === null) return {};
    try {
      return (parseJson(bytes, { maxBytes: MAX_REPORT_BYTES, maxDepth: 4, source: name }) ?? {}) as Fields;
    } catch (thrown) {
      if (!isHyperSyncError(thrown)) throw thrown;
      return {};
    }
  }

  #write(name: string, fields: object): Promise<void> {
    return this.#files.write(name, toUtf8(`${JSON.stringify({ schemaVersion: 1, ...fields })}\n`));
  }
}

/** Copies only well-formed fields, so that nothing else in the file can reach a report. */
function parseOutcome(value: unknown): readonly RecordedOutcome[] {
  const { tier, release, from, result, code, at } = (value ?? {}) as Fields;
  const known = (['installed', ...FAILURES] as const).find((one) => one === result);
  if (known === undefined || !isRelease(release) || !matches(at, INSTANT)) return [];
  return [
    {
      tier: TIERS.find((one) => one === tier) ?? null,
      release,
      from: isRelease(from) ? from : null,
      result: known,
      code: matches(code, /^HS-\d{4}$/) ? code : null,
      at,
    },
  ];
}

function isRelease(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

function matches(value: unknown, pattern: RegExp): value is string {
  return typeof value === 'string' && pattern.test(value);
}
