import { errorFrom, LIMITS, readUserText, sha256Hex, toUtf8 } from '@hypersync/base';
import { AccessController, Policy } from '@hypersync/compliance/access';
import type { AuditLog, Log } from '@hypersync/host';

interface PolicyFileDeps {
  readonly log: Pick<Log, 'info' | 'error'>;
  readonly audit: Pick<AuditLog, 'note'>;
}

const POLL_MS = 1000;

const readText = (path: string): string => readUserText(path, LIMITS.configBytes);

/** @throws HS-1004 if the file is unreadable, and the errors of `Policy.parse`. */
export function readPolicy(path: string): Promise<Policy> {
  return Policy.parse(readText(path), path);
}

/**
 * Keeps a node's decision point in step with its policy file. It is independent of `AccessReloader`, so that a mistake
 * in the policy cannot block the revocation of a token.
 */
export class PolicyFile {
  readonly controller: AccessController;
  readonly #path: string;
  readonly #deps: PolicyFileDeps;
  readonly #timer = setInterval(() => void this.poll(), POLL_MS).unref();
  /** What the previous poll read; null if the file was unreadable. */
  #seen: string | null;
  /** The text that was last put in force or refused. */
  #tried: string | null;
  #queue = Promise.resolve();

  private constructor(path: string, text: string, policy: Policy, deps: PolicyFileDeps) {
    this.controller = new AccessController(policy, deps);
    this.#path = path;
    this.#deps = deps;
    this.#seen = this.#tried = text;
    this.#announce(text);
  }

  /** @throws The errors of `readPolicy`. */
  static async open(path: string, deps: PolicyFileDeps): Promise<PolicyFile> {
    const text = readText(path);
    return new PolicyFile(path, text, await Policy.parse(text, path), deps);
  }

  /** Reloads the file now. If it is unusable, the old policy stays in force. Never rejects. */
  reload(): Promise<void> {
    return this.#adopt(() => (this.#tried = readText(this.#path)));
  }

  /** Reloads a changed file once two polls in a row found the same, because half a policy may lack its deny rules. */
  async poll(): Promise<void> {
    const before = this.#seen;
    let read: () => string;
    try {
      const text = (this.#seen = readText(this.#path));
      read = () => text;
    } catch (thrown) {
      this.#seen = null;
      read = () => {
        throw thrown;
      };
    }
    if (this.#seen !== before || this.#seen === this.#tried) return;
    this.#tried = this.#seen;
    await this.#adopt(read);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#queue;
    this.controller.close();
  }

  #adopt(read: () => string): Promise<void> {
    const load = async (): Promise<void> => {
      const text = read();
      this.controller.replace(await Policy.parse(text, this.#path));
      this.#announce(text);
    };
    return (this.#queue = this.#queue.then(load).catch((thrown: unknown) => this.#refuse(thrown)));
  }

  #announce(text: string): void {
    const [event, facts] = ['access.policy-loaded', { file: this.#path, sha256: sha256Hex(toUtf8(text)) }] as const;
    this.#deps.audit.note({ by: 'local', event, facts });
    this.#deps.log.info({ event, ...facts }, 'The access policy is in force.');
  }

  #refuse(thrown: unknown): void {
    const [event, { code, message }] = ['access.policy-refused', errorFrom(thrown)] as const;
    this.#deps.audit.note({ by: 'local', event, facts: { file: this.#path, code } });
    this.#deps.log.error({ event, code }, `The previous access policy stays in force. ${code}: ${message}`);
  }
}
