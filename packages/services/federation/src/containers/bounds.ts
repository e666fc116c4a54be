/** What the operator of a host lets a deploy ask for. In a pattern, `*` matches any text. */
export interface DeployBounds {
  /** The absolute paths at or below which a request may mount. The suffix `:ro` allows only reading. @default [] */
  readonly hostPaths?: readonly string[] | undefined;
  /** Patterns of volume names. By default, a request may name a new volume or one of its own environment. */
  readonly volumes?: readonly string[] | undefined;
  /** Patterns of label keys. @default ['*'] */
  readonly labels?: readonly string[] | undefined;
  /** Each maximum is also the limit of a container that has none. By default there is no maximum. */
  readonly maxMemoryBytes?: number | undefined;
  readonly maxCpus?: number | undefined;
  readonly maxPids?: number | undefined;
}
