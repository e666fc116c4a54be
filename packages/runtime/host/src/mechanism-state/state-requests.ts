import type { ReadLevel, ScanRequest, StateRequest } from '@hypersync/interface';
import type { SessionPool } from '@hypersync/network';
import { toLevel, type OperationId } from '@hypersync/state';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import { isSession, type CallContext, type ProposeOptions } from '../requests/calls.ts';
import { submitWithRetries } from '../requests/retry.ts';
import { StateCall, type StateAnswer } from '../requests/state-call.ts';
import type { Traces } from '../telemetry/traces.ts';

/** The options of a request to a keyed mechanism. */
export interface StateOptions extends ProposeOptions {
  readonly level?: ReadLevel;
  readonly waitMs?: number;
  /** See `StateCallOptions`. */
  readonly cannotGrow?: boolean;
}

export interface RequestDeps {
  readonly context: CallContext;
  readonly sessions: SessionPool;
  readonly traces: Traces | undefined;
}

/** Sends requests that one plugin has declared, in any epoch that runs it. They fail as proposals and reads do. */
export class StateRequests {
  readonly plugin: AdmittedPlugin;
  readonly #deps: RequestDeps;

  constructor(plugin: AdmittedPlugin, deps: RequestDeps) {
    this.plugin = plugin;
    this.#deps = deps;
  }

  get(key: string, options: StateOptions = {}): Promise<StateAnswer<'get'>> {
    return this.read({ type: 'get', key, level: toLevel(this.plugin.descriptor, options.level) }, options);
  }

  scan(page: Omit<ScanRequest, 'type' | 'level'>, options: StateOptions = {}): Promise<StateAnswer<'scan'>> {
    return this.read({ type: 'scan', ...page, level: toLevel(this.plugin.descriptor, options.level) }, options);
  }

  /** Sends a request that changes nothing, and repeats it if necessary. */
  read<Request extends StateRequest>(request: Request, options: StateOptions): Promise<StateAnswer<Request['type']>> {
    return this.#send(request, null, options);
  }

  /** Sends a request that is repeated only after a rejection, so that it takes effect at most once. */
  write<Request extends StateRequest>(request: Request, options: StateOptions): Promise<StateAnswer<Request['type']>> {
    const { session } = options;
    if (isSession(session)) return this.#send(request, session, options);
    return this.#deps.sessions.use((id, sequence) => this.#send(request, { id, sequence }, options));
  }

  #send<Request extends StateRequest>(
    request: Request,
    operation: OperationId | null,
    options: StateOptions,
  ): Promise<StateAnswer<Request['type']>> {
    const { context, traces } = this.#deps;
    const { waitMs = 0, traceparent, tracestate } = options;
    const target = waitMs === 0 ? context : { ...context, attemptMs: context.attemptMs + waitMs };
    const send = (): Promise<StateAnswer> => {
      const caller = Promise.withResolvers<StateAnswer>();
      const call = new StateCall(context, caller, request, operation, { ...options, mechanism: this.plugin.id });
      submitWithRetries(call, target);
      return caller.promise;
    };
    return traces?.span(operation === null ? 'read' : 'propose', traceparent, send, tracestate) ?? send();
  }
}
