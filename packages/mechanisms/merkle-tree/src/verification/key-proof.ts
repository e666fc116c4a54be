/** @file The JSON proof of `tree.prove` and `tree.absence`. The client library's `verifyKeyProof` checks it. */

/** A row, with `content` in hex: its value if that has at most 32 bytes, and otherwise the value's hash. */
export type ProofRow = {
  readonly key: string;
  readonly counter: number;
  readonly author: string;
  readonly sequence: number;
  readonly kind: number;
  readonly size: number;
  readonly content: string;
};

/** A page on the search path. `at` counts its rows with smaller keys. */
export type ProofPage = {
  readonly level: number;
  readonly at: number;
  readonly rows: readonly string[];
  readonly children: readonly (string | null)[];
  /** If the key has no row, the rows at `at - 1` and `at`, where they exist. */
  readonly before?: ProofRow;
  readonly after?: ProofRow;
};

/** A proof of a key's value or absence. The README describes how to verify it. */
export type KeyProof = {
  readonly format: 1;
  readonly key: string;
  /** The key's row and its value in base64, if it has a row. */
  readonly row?: ProofRow;
  readonly value?: string;
  /** From the root down. */
  readonly path: readonly ProofPage[];
};
