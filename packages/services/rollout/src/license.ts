/** @file Gives the license in the chart's Secret to the running cluster, so that a new license restarts no pod. */
import { codes, decodeUserText, isHyperSyncError, tokenIn } from '@hypersync/base';
import { HttpError, messageOf } from './https.ts';
import type { SecretLicense } from './identities.ts';
import type { MemberApi } from './members.ts';
import { sha256 } from './record.ts';

/** Why the cluster does not have the license in the Secret. */
export interface LicenseProblem {
  /**
   * - `invalid`: no cluster can use it.
   * - `unfit`: this cluster cannot use it as it is now. It may fit once the pods have another tier.
   * - `unanswered`: a member has not answered.
   */
  readonly kind: 'invalid' | 'unfit' | 'unanswered';
  readonly message: string;
}

/** What has become of the license in the Secret. */
export interface LicenseOutcome {
  /** The digest of the last license that the cluster has accepted, or does not need. */
  readonly given: string;
  readonly problem: LicenseProblem | null;
}

type Member = Pick<MemberApi, 'giveLicense'>;
type Reply = LicenseProblem | 'settled' | 'cannot-ask';

const ANSWER_MS = 5000;
/** The cluster has a later license, or its tier uses none. */
const NOT_NEEDED: readonly unknown[] = [codes.licenseSuperseded, codes.clusterLicenseRequired];
const INVALID: readonly unknown[] = [undefined, codes.invalidLicense, codes.licenseRevoked];

/** Hands each content of the Secret over once. After that, the cluster may move on to the license's successors. */
export class LicenseHandover {
  /** The members that a policy or a runtime before 0.6.0 keeps from taking a license. Their pods save it instead. */
  readonly #closed = new WeakSet<Member>();

  /**
   * @param members The ready members. All are asked, because Byzantine members do not trust one member's word.
   * @param given The `given` of the last outcome.
   */
  async give(license: SecretLicense | null, members: readonly Member[], given: string): Promise<LicenseOutcome> {
    if (license === null) return { given: '', problem: null };
    const digest = sha256(license.bytes);
    if (digest === given) return { given, problem: null };
    const open = members.filter((member) => !this.#closed.has(member));
    const replies = await Promise.all(open.map((member) => this.#ask(member, license)));
    const problems = replies.filter((reply) => typeof reply !== 'string');
    const problem = problems.find(({ kind }) => kind !== 'unanswered') ?? problems[0] ?? null;
    return { given: problem === null && replies.includes('settled') ? digest : given, problem };
  }

  async #ask(member: Member, { secret, bytes }: SecretLicense): Promise<Reply> {
    const refused = (kind: LicenseProblem['kind'], why: string): LicenseProblem => ({
      kind,
      message: `The license in the Secret ${secret} is refused, so the cluster keeps its present one. ${why}`,
    });
    try {
      const token = tokenIn(decodeUserText(bytes, 'license.jwt'));
      if (token === '') return refused('invalid', 'Its key license.jwt is missing or empty.');
      await member.giveLicense(token, AbortSignal.timeout(ANSWER_MS));
      return 'settled';
    } catch (thrown) {
      if (isHyperSyncError(thrown)) return refused('invalid', thrown.message);
      if (!(thrown instanceof HttpError) || thrown.status >= 500 || thrown.status === 429)
        return { kind: 'unanswered', message: `Waiting for the cluster to take the license: ${messageOf(thrown)}` };
      if ([401, 403, 404].includes(thrown.status)) {
        this.#closed.add(member);
        return 'cannot-ask';
      }
      const { hint = '', details } = thrown.problem;
      if (NOT_NEEDED.includes(details?.reason)) return 'settled';
      return refused(INVALID.includes(details?.reason) ? 'invalid' : 'unfit', `${thrown.message} ${hint}`.trim());
    }
  }
}
