import { errorFrom } from '@hypersync/base';
import { verifyReceipt, type ProvenWrite } from '@hypersync/client';
import type { Decision } from '@hypersync/interface';
import { decodeWrite, type LogPosition } from '@hypersync/kv-model';
import { decodeRequest } from '@hypersync/kv-model/command-codec';
import { listEpochs, type EpochPage } from '../../../packages/runtime/host/src/node/epoch-report.ts';
import type { Site } from '../site.ts';
import type { Membership } from './membership.ts';

/** A write as its client has sent it. `expected` makes it a comparison. */
export interface Claimed {
  readonly key: string;
  readonly value: string | null;
  readonly expected?: string | null;
}

/** A write as the honest members have applied it. */
export interface Applied extends Claimed {
  readonly tookEffect: boolean;
}

interface Presented {
  readonly host: string;
  readonly receipt: Uint8Array;
  readonly write: Claimed;
}

/** The receipts that are verified again at the end are at most about this many, because signatures take time. */
const VERIFIED_AGAIN = 40;

const textOf = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString();
const placeOf = ({ epoch, index }: LogPosition): string => `position ${index} of epoch ${epoch}`;

export const isSameWrite = (one: Claimed, other: Claimed): boolean =>
  one.key === other.key && one.value === other.value && one.expected === other.expected;

function writeIn(bytes: Uint8Array): Claimed | null {
  const command = decodeRequest(bytes);
  if (command?.type === 'put') return { key: textOf(command.key)!, value: textOf(command.value ?? null) };
  const write = command === null ? decodeWrite(bytes) : null;
  if (write === null) return null;
  const { key, value, expected } = write;
  return { key, value: textOf(value), ...(expected !== undefined && { expected: textOf(expected) }) };
}

/** Knows what the honest members have applied, and checks receipts against that, as an auditor would verify them. */
export class Auditor {
  /** In the order of the log. */
  readonly applied: Applied[] = [];
  readonly #site: Site;
  readonly #membership: Membership;
  readonly #places = new Map<string, Applied | null>();
  #presented: Presented[] = [];
  /** The record that an auditor has exported when the cluster was founded. */
  #first: EpochPage | null = null;

  constructor(site: Site, membership: Membership) {
    this.#site = site;
    this.#membership = membership;
  }

  /** Call with each decision of an honest member. */
  decided(host: string, { position, value }: Decision, tookEffect: boolean): void {
    if (position.class !== 'total-order') return;
    this.#first ??= this.#recordAt(host);
    if (this.#places.has(placeOf(position))) return;
    const write = writeIn(value);
    const applied = write && { ...write, tookEffect };
    this.#places.set(placeOf(position), applied);
    if (applied !== null) this.applied.push(applied);
  }

  /** Call after a forced recovery or a rebuild. No chain of signatures leads to such a cluster's members. */
  forget(): void {
    this.#places.clear();
    this.#presented = [];
    this.#first = null;
  }

  /** Checks a receipt that a host has given for a write. An honest host's must verify, and any other one may. */
  present(host: string, receipt: Uint8Array, write: Claimed): void {
    if (receipt.length === 0 || this.#first === null) return;
    const presented = { host, receipt, write };
    this.#presented.push(presented);
    const verifies = this.#verify(presented, this.#first, 'first');
    this.#site.tally.count(
      `receipt of ${this.#membership.isTraitor(host) ? 'the traitor' : 'an honest member'}`,
      verifies ? 'verified' : 'refused',
    );
  }

  /** Verifies the receipts with the present record, which is newer than they are. */
  checkAgain(): void {
    const record = this.#recordAt(this.#membership.honest[0]!);
    if (record === null || this.#presented.length === 0) return;
    const stride = Math.ceil(this.#presented.length / VERIFIED_AGAIN);
    for (const [i, one] of this.#presented.entries())
      if (i % stride === 0 || this.#membership.isTraitor(one.host)) this.#verify(one, record, 'last');
    this.#site.checked('true-receipt', `${this.#presented.length} receipts prove only what was applied`);
  }

  #recordAt(host: string): EpochPage | null {
    const node = this.#site.nodeOf(host);
    return node?.isMember === true && node.clusterId !== null ? listEpochs(node) : null;
  }

  #verify({ host, receipt, write }: Presented, record: EpochPage, which: string): boolean {
    const what = `the receipt from ${host} for key "${write.key}" = ${write.value?.trim()}`;
    let proven: ProvenWrite;
    try {
      proven = verifyReceipt({ record, receipt, write, acceptFailed: true });
    } catch (thrown) {
      const refusal = `${what} does not verify with the ${which} record: ${errorFrom(thrown).message}`;
      if (!this.#membership.isTraitor(host)) this.#site.fail('true-receipt', refusal);
      return false;
    }
    const place = placeOf(proven.position);
    const applied = this.#places.get(place);
    if (applied == null || !isSameWrite(applied, write) || applied.tookEffect !== proven.tookEffect)
      this.#site.fail(
        'true-receipt',
        `with the ${which} record, ${what} proves that it ${proven.tookEffect ? 'took effect' : 'failed'} at ${place}, where the honest members have applied ${JSON.stringify(applied ?? 'no write')}`,
      );
    return true;
  }
}
