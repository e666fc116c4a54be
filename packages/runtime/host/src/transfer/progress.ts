/** How far a node has come in fetching the state from its peers. */
export interface TransferProgress {
  /** The bytes that it has, including those that it had before. */
  readonly bytes: number;
  readonly totalBytes: number;
}
