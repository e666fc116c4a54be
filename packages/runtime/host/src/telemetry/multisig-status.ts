/** The state of a node's ML-DSA-87 multi-signatures. */
export interface MultiSignatureStatus {
  /** Why the node completes no certificates; null while it does. */
  readonly stopped: MultiSignatureProblem | null;
  /** The non-members in the members file, if they raise the number of signatures that verification needs. */
  readonly surplusKeys: readonly string[];
}

/** Why a node completes no multi-signature certificates. */
export interface MultiSignatureProblem {
  /**
   * - `members-file`: this node's members file is unusable or lacks a member.
   * - `key-mismatch`: signatures that are needed do not verify.
   * - `too-few-signers`: members that are needed do not sign.
   * - `failed`: anything else, such as a certificate that cannot be stored.
   */
  readonly reason: 'members-file' | 'key-mismatch' | 'too-few-signers' | 'failed';
  readonly message: string;
  /** The next step for the operator. */
  readonly hint: string;
}
