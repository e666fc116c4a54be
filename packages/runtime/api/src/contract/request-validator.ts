import { codes, HyperSyncError } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { explainProblem } from '@hypersync/manifest';
import type { Ajv2020, ErrorObject, ValidateFunction } from 'ajv/dist/2020.js';
import type { Operation, Schema } from './operation.ts';
import { SCHEMAS } from './schemas/index.ts';

/**
 * Validates requests against the contract. Schemas are compiled on first use, because compiling them all would dominate
 * the API's startup time.
 */
export class RequestValidator {
  #bodies: Promise<Ajv2020> | null = null;
  #parameters: Promise<Ajv2020> | null = null;
  readonly #compiled = new Map<string, ValidateFunction>();

  /** @throws HS-2306, naming the invalid field and what is allowed. */
  async body(operation: Operation, value: unknown): Promise<void> {
    if (operation.body === undefined) return refuseBody(operation, value);
    const { schema } = operation.body;
    this.#bodies ??= openAjv({ coerceTypes: false });
    const ajv = await this.#bodies;
    assertValid(
      this.#compile(`body ${schema}`, ajv, { $ref: `contract#/components/schemas/${schema}` }),
      value,
      'The request body',
    );
  }

  /**
   * Validates path and query parameters, and converts the numeric ones in place.
   * @throws HS-2306 for an invalid parameter.
   */
  async parameters(id: string, operation: Operation, value: Record<string, unknown>): Promise<void> {
    const { parameters = {} } = operation;
    if (Object.keys(value).length === 0 && Object.keys(parameters).length === 0) return;
    this.#parameters ??= openAjv({ coerceTypes: true });
    const properties = Object.fromEntries(
      Object.entries(parameters).map(([name, { schema, description }]) => [name, { ...schema, description }]),
    );
    const schema = { type: 'object', properties, additionalProperties: false };
    assertValid(this.#compile(`parameters of ${id}`, await this.#parameters, schema), value, 'The request URL');
  }

  #compile(name: string, ajv: Ajv2020, schema: Schema): ValidateFunction {
    const known = this.#compiled.get(name);
    if (known !== undefined) return known;
    const made = ajv.compile(schema);
    this.#compiled.set(name, made);
    return made;
  }
}

/** An empty object is accepted, because it asks for nothing and some clients send it with every POST. */
function refuseBody({ method, path: route }: Operation, body: unknown): void {
  const [field] = isObject(body) ? Object.keys(body) : [];
  if (body === undefined || body === null || (isObject(body) && field === undefined)) return;
  const path = field === undefined ? '$' : `$.${field.slice(0, 60)}`;
  throw new HyperSyncError(codes.invalidRequest, `${method} ${route} takes no body, so it cannot honor ${path}.`, {
    hint: 'Nothing was changed. Send no body. GET /openapi.json lists the parameters of each route. To delete a key on a condition, send If-Match.',
    details: { path },
  });
}

async function openAjv({ coerceTypes }: { readonly coerceTypes: boolean }): Promise<Ajv2020> {
  const { Ajv2020: Validator } = await import('ajv/dist/2020.js');
  // The schemas are constants, and compiling the meta-schema to check them would delay the first request.
  const options = { strict: true, allowUnionTypes: true, verbose: true, logger: false, validateSchema: false } as const;
  const ajv = new Validator({ ...options, coerceTypes });
  ajv.addFormat('date-time', true);
  ajv.addKeyword('components');
  return ajv.addSchema({ $id: 'contract', components: { schemas: SCHEMAS } }, 'contract');
}

function assertValid(validate: ValidateFunction, value: unknown, source: string): void {
  if (validate(value)) return;
  const error = validate.errors?.[0];
  const { path, message, fix } = explainProblem(error, value);
  const hint = asksForExpiry(error) ? EXPIRY_HINT : fix;
  throw new HyperSyncError(codes.invalidRequest, `${source}: ${path} ${message}`, { hint, details: { path } });
}

const EXPIRY_HINT = 'A key expires with its lease. Create one with POST /v1/leases, and send its ID as "lease".';

/** Whether a put has a field such as `ttl`. Without the field, the key would stay forever. */
function asksForExpiry(error: ErrorObject | undefined): boolean {
  const field: unknown = error?.params['additionalProperty'];
  const known: unknown = error?.parentSchema?.['properties'];
  return typeof field === 'string' && /^(ttl|expir)/i.test(field) && isObject(known) && 'keepLease' in known;
}
