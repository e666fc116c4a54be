/** The sources of settings. Flags override environment variables, which override the file. */
export interface SettingSources {
  /** The configuration file, if any. `path` must be absolute. */
  readonly file: { readonly path: string; readonly bytes: Uint8Array } | null;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Flag values, keyed by setting name. */
  readonly flags: Readonly<Record<string, string | undefined>>;
  /**
   * The absolute base of relative paths in flags and variables. Paths in the file are relative to the file's directory.
   */
  readonly cwd: string;
}

/** The keys and indexes that lead from the root of a document to a value. */
export type SettingPath = readonly (string | number)[];
