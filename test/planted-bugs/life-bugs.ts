/** @file The bugs that lives.ts plants. */
import type { Promised } from '../lifecycle/judge/violation.ts';
import type { Edit } from './plant.ts';

interface LifeBug extends Edit {
  readonly breaks: Promised;
  /** Makes random lives search for it, in place of the life in which the traitor tells every lie. */
  readonly isRandom?: true;
}

const HOST = 'packages/runtime/host/src';
const TRUST = 'packages/runtime/client/src/trust';

export const LIFE_BUGS: readonly LifeBug[] = [
  {
    id: 'receipt-of-failed-comparison',
    file: `${HOST}/receipts/receipts.ts`,
    anchor: 'provenance.tookEffect && summary?.comparisons?.includes(false) !== true',
    replacement: 'true',
    breaks: 'true-receipt',
  },
  {
    id: 'receipt-without-chain',
    file: `${HOST}/receipts/receipts.ts`,
    anchor: 'await this.#endorsements.chainOf(member)',
    replacement: '[]',
    breaks: 'true-receipt',
  },
  {
    id: 'verifier-ignores-signers',
    file: `${TRUST}/verify-receipt.ts`,
    anchor: 'if (!isAttested(',
    replacement: 'if (false && !isAttested(',
    breaks: 'true-receipt',
  },
  {
    id: 'client-ignores-signers',
    file: `${TRUST}/confirmer.ts`,
    anchor: "!this.#trust.accepts(attestation, statementOf('receipt', attestation, root), true)",
    replacement: 'false',
    breaks: 'true-answer',
  },
  {
    id: 'client-believes-reads',
    file: `${TRUST}/confirmed-connection.ts`,
    anchor: 'return this.#ifConfirmed(route, claim, { position, values, node });',
    replacement: 'return { value: { position, values, node } };',
    breaks: 'true-answer',
  },
  {
    id: 'client-believes-watches',
    file: `${TRUST}/confirmed-watch.ts`,
    anchor: '.includes(false)) throw unconfirmed();',
    replacement: '.length < 0) throw unconfirmed();',
    breaks: 'true-answer',
  },
  {
    id: 'accuser-is-convicted',
    file: 'packages/sdk/governance/src/guard/evidence-register.ts',
    anchor: 'member: evidence.culprit,',
    replacement: 'member: this.#accusations.find((one) => one.evidence === evidence)!.submitter,',
    breaks: 'no-false-conviction',
  },
  {
    id: 'old-copy-votes-after-restart',
    file: `${HOST}/lifecycle/switching.ts`,
    anchor: 'identity.lostIn >= logEpoch ||',
    replacement: 'identity.lostIn > logEpoch ||',
    breaks: 'invariant',
    isRandom: true,
  },
];
