import { DEFAULT_POLICY, delegateTo, type DecisionPoint } from '@hypersync/access';

/** The decision point of all listeners of a node. It delegates to the policy of the current security settings. */
export class SwitchedPolicy {
  readonly #listeners = new Set<() => void>();
  #current = DEFAULT_POLICY;
  #unsubscribe = (): void => {};
  readonly point: DecisionPoint = {
    ...delegateTo(() => this.#current),
    onChange: (listener) => {
      this.#listeners.add(listener);
      return () => void this.#listeners.delete(listener);
    },
  };

  /** Lets another decision point decide, also for open watches. */
  use(next: DecisionPoint): void {
    this.#unsubscribe();
    this.#current = next;
    this.#unsubscribe = next.onChange(() => this.#notify());
    this.#notify();
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
