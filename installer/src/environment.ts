import type { Launch } from '@hypersync/base/platform';
import type { Clock } from '@hypersync/base';
import type { Registry, RegistryOptions } from '@hypersync/registry-client';
import type { FileSystem, LockFiles } from '@hypersync/store';
import type { TrustAnchor } from '@hypersync/trust';

/** A text output stream. `isTTY` enables colour and the live progress line. */
export interface Output {
  write(text: string): unknown;
  readonly isTTY?: boolean;
}

/** The properties of the machine that preflight checks and default paths depend on. */
export interface Machine {
  readonly node: string;
  readonly cores: number;
  /** The memory that processes may use here: the machine's, or the cgroup's limit if that is lower. */
  readonly memoryBytes: number;
  /** The user's home directory, or '' if there is none. */
  readonly home: string;
  /** Describes the platform if HyperSync does not support it. */
  readonly unsupportedPlatform?: string | null;
  /** Whether the platform is supported for development only. */
  readonly isForDevelopment?: boolean;
  /** Whether the user is root. It determines the default installation directory. */
  readonly isAdministrator: boolean;
  /** Returns a text that differs between the copies of a machine image. It must not leave the machine. */
  readonly identity?: () => string;
}

/** The parameters of a self-test process. */
export interface SelfTestRequest {
  /** The absolute path of the runtime's entry file. */
  readonly runtime: string;
  readonly root: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** The generation to test. The default is the active one. */
  readonly generation?: number;
  /** The mechanisms to test. The default is all of them. */
  readonly mechanisms?: readonly string[];
  /** Receives the runtime's line about each mechanism as soon as its test ends. */
  readonly onProgress?: (line: string) => void;
}

/** How a self-test process ended. */
export interface SelfTestOutcome {
  /** Null if the process was killed or could not be started. */
  readonly exitCode: number | null;
  readonly timedOut: boolean;
  /** The captured output. It and `stderr` are truncated to a fixed size. */
  readonly stdout: string;
  readonly stderr: string;
}

/** How a program ended. `output` is its standard output after a success, and otherwise describes the failure. */
export interface ProgramOutcome {
  readonly ok: boolean;
  readonly output: string;
}

/** A command of the installed runtime. */
export interface RuntimeRequest {
  readonly launcher: string;
  readonly args: readonly string[];
  readonly input: string;
  /** Receives its progress and its errors as they are written. */
  readonly stderr: Output;
  readonly signal: AbortSignal;
}

export interface RuntimeOutcome {
  readonly exitCode: number;
  readonly stdout: string;
}

/** Extracts a gzipped tarball in memory, and returns its files by path. */
export type Unpack = (tarball: Uint8Array) => Promise<ReadonlyMap<string, Uint8Array>>;

/** All external dependencies of the installer. `system.ts` supplies the real ones, and tests supply fakes. */
export interface InstallerEnvironment {
  /** The command-line arguments, without the interpreter and script. */
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
  readonly stdout: Output;
  readonly stderr: Output;
  readonly fs: FileSystem;
  /** Reads a file that the user named. Unlike `fs.readFile`, its default, it may follow symbolic links and pipes. */
  readonly readUserFile?: (path: string, maxBytes: number) => Uint8Array;
  readonly clock: Clock;
  readonly anchor: TrustAnchor | null;
  readonly machine: Machine;
  /** The absolute path of the running Node.js binary, which also runs the installed runtime. */
  readonly nodePath: string;
  /** The path by which that binary was started, if it leads there through symbolic links. */
  readonly nodeLink?: string | null;
  /**
   * Whether this Node.js binary was shipped with the installer and must be copied into the installation.
   * @default false
   */
  readonly bringsNode?: boolean;
  /** The directory of this program's files. If it holds a bundled installer, an installation keeps a copy of it. */
  readonly programDirectory?: string;
  /** Checks whether a file may be executed, which is false on a `noexec` mount. */
  readonly canExecute?: (path: string) => boolean;
  /** Throws the system's error if this user may not change a directory. A dry run needs it, because it writes none. */
  readonly checkWritable?: (folder: string) => void;
  /** Whether only root and this user can change or replace a file. The default assumes so. */
  readonly isProtected?: (path: string) => boolean;
  /** Asks a Node.js binary for its version, such as `26.0.0`. Returns null if it gives none. */
  readonly versionOfNode?: (path: string) => string | null;
  /** Resolves the links in a path. It returns a path that cannot be resolved unchanged. */
  readonly realPath?: (path: string) => string;
  /** Aborted on SIGINT, SIGTERM or SIGHUP. */
  readonly interrupted: AbortSignal;
  readonly openRegistry: (options: RegistryOptions, unpack: Unpack) => Promise<Registry>;
  readonly spawnSelfTest: (request: SelfTestRequest) => Promise<SelfTestOutcome>;
  /** Returns the data directories of the installation's running nodes. */
  readonly runningDataDirs?: (root: string) => Promise<readonly string[]>;
  /** Returns how each of those nodes was started. */
  readonly nodeLaunches?: (root: string) => Promise<readonly Launch[]>;
  /** Returns how long each of those nodes has been running, in ms. */
  readonly nodeUptimes?: (root: string) => Promise<readonly number[]>;
  /** Checks whether a program is on the PATH. The default assumes so. */
  readonly hasProgram?: (name: string) => boolean;
  /** Runs a program of systemd or SELinux. Without it, the installer leaves the host's services alone. */
  readonly runProgram?: (program: string, args: readonly string[]) => Promise<ProgramOutcome>;
  /** `--init` and `--join` need these two. */
  readonly runRuntime?: (request: RuntimeRequest) => Promise<RuntimeOutcome>;
  readonly readStdin?: (maxBytes: number) => Promise<Uint8Array>;
  /** Prompts the user. Null if there is no terminal. */
  readonly confirm: ((question: string) => Promise<boolean>) | null;
  /** File locks. Defaults to the operating system's. */
  readonly locks?: LockFiles;
}
