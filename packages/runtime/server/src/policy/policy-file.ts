import {
  canonicalJsonBytes,
  errorFrom,
  LIMITS,
  readUserText,
  sha256Hex,
  toUtf8,
  type JsonValue,
} from '@hypersync/base';
import { AccessController, Policy } from '@hypersync/compliance/access';
import type { AuditLog, Log } from '@hypersync/host';
import { parseAccessPolicyFile } from '@hypersync/settings/access-policy-file';
import { requireConfinement } from '@hypersync/settings/policy-mistakes';

export { AccessController, Policy };

interface PolicyFileDeps {
  readonly log: Pick<Log, 'info' | 'error'>;
  readonly audit: Pick<AuditLog, 'note'>;
}

const POLL_MS = 1000;

const readText = (path: string): string => readUserText(path, LIMITS.configBytes);

/**
 * Reads and parses a policy file.
 * @throws HS-1004 if the file is unreadable, and the errors of `parseNewPolicy`.
 */
export function readPolicy(path: string): Promise<Policy> {
  return parseNewPolicy(readText(path), path);
}

/**
 * Parses a policy that the cluster has not recorded yet.
 * @throws The errors of `Policy.parse`, and HS-2629 if the policy may leave a client unconfined.
 */
export async function parseNewPolicy(text: string, source: string): Promise<Policy> {
  const policy = await Policy.parse(text, source);
  requireConfinement(parseAccessPolicyFile(text, source), source);
  return policy;
}

/** Returns a digest of a valid policy that does not depend on its comments, line ends or layout. */
export function policyDigest(text: string): string {
  return sha256Hex(canonicalJsonBytes(parseAccessPolicyFile(text, 'policy').document as unknown as JsonValue));
}

/**
 * Keeps a node's decision point in step with its policy file. It is independent of `AccessReloader`, so that a mistake
 * in the policy cannot block the revocation of a token.
 */
export class PolicyFile {
  readonly controller: AccessController;
  /** The text that `controller` enforces, and its {@link policyDigest}. */
  text: string;
  digest: string;
  /** Why the last reload failed; null if it succeeded. */
  refusal: string | null = null;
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
    this.text = this.#seen = this.#tried = text;
    this.digest = policyDigest(text);
    this.#announce(text);
  }

  /** @throws The errors of `readPolicy`. */
  static async open(path: string, deps: PolicyFileDeps): Promise<PolicyFile> {
    const text = readText(path);
    return new PolicyFile(path, text, await parseNewPolicy(text, path), deps);
  }

  /** Reloads the file now. If it is unusable, the old policy stays in force. Never rejects. */
  reload(): Promise<void> {
    return this.#adopt(() => (this.#tried = readText(this.#path)));
  }

  /**
   * Reloads a changed file once two polls in a row have read the same text. A file that is still being written could
   * otherwise come into force without its deny rules.
   */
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
      const policy = await parseNewPolicy(text, this.#path);
      this.text = text;
      this.digest = policyDigest(text);
      this.refusal = null;
      this.controller.replace(policy);
      this.#announce(text);
    };
    return (this.#queue = this.#queue.then(load).catch((thrown: unknown) => this.#refuse(thrown)));
  }

  #announce(text: string): void {
    const event = 'access.policy-loaded';
    const facts = { file: this.#path, sha256: sha256Hex(toUtf8(text)) };
    this.#deps.audit.note({ by: 'local', event, facts });
    this.#deps.log.info({ event, ...facts }, 'The node loaded its policy file.');
  }

  #refuse(thrown: unknown): void {
    const event = 'access.policy-refused';
    const { code, message } = errorFrom(thrown);
    this.#deps.audit.note({ by: 'local', event, facts: { file: this.#path, code } });
    this.refusal = `The policy file was refused, and the previous access policy stays in force. ${code}: ${message}`;
    this.#deps.log.error({ event, code }, this.refusal);
  }
}
