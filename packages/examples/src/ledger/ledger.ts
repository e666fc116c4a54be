import type { CommandContext, StateMachine } from '@hypersync/runtime/host';

/** A command for the account that is its key: a deposit, or a transfer if it names a recipient. */
interface Booking {
  readonly cents: number;
  readonly to?: string;
}

const FEE_ACCOUNT = 'bank';

/** The balances of accounts, in cents. */
export class Ledger implements StateMachine {
  readonly applicationName = 'ledger';
  readonly ruleVersions: readonly number[] = [1];
  #balances = new Map<string, number>();

  apply(command: Uint8Array, { key: account, version }: CommandContext): Uint8Array {
    const booking = parseBooking(command);
    // The command is already decided, so a bad one gets a result instead of an exception.
    if (account === null || booking === null) return Buffer.from('invalid');
    const { cents, to } = booking;
    if (to === undefined) this.#add(account, cents);
    else {
      const fee = this.feeFor(cents, version);
      if (this.#balanceOf(account) < cents + fee) return Buffer.from('insufficient');
      this.#add(account, -cents - fee);
      this.#add(to, cents);
      this.#add(FEE_ACCOUNT, fee);
    }
    return Buffer.from(String(this.#balanceOf(account)));
  }

  read(account: string): readonly Uint8Array[] {
    return [Buffer.from(String(this.#balanceOf(account)))];
  }

  snapshot(): Uint8Array {
    return Buffer.from(JSON.stringify([...this.#balances]));
  }

  restore(snapshot: Uint8Array): void {
    this.#balances = new Map(JSON.parse(Buffer.from(snapshot).toString()) as [string, number][]);
  }

  protected feeFor(_cents: number, _version: number): number {
    return 0;
  }

  #balanceOf(account: string): number {
    return this.#balances.get(account) ?? 0;
  }

  #add(account: string, cents: number): void {
    this.#balances.set(account, this.#balanceOf(account) + cents);
  }
}

/** The next release, which charges 1% of each transfer once every member runs it. */
export class LedgerWithFee extends Ledger {
  override readonly ruleVersions: readonly number[] = [1, 2];

  protected override feeFor(cents: number, version: number): number {
    return version >= 2 ? Math.ceil(cents / 100) : 0;
  }
}

function parseBooking(command: Uint8Array): Booking | null {
  try {
    const { cents, to } = JSON.parse(Buffer.from(command).toString()) as Booking;
    const isValid = Number.isSafeInteger(cents) && cents > 0 && (to === undefined || typeof to === 'string');
    return isValid ? { cents, ...(to !== undefined && { to }) } : null;
  } catch {
    // Parsing works on memory alone, so any error means that the command is malformed.
    return null;
  }
}
