/**
 * @file The parts of an OTLP trace export that a node uses. The types are the JSON encoding, and the field numbers are
 * those of trace.proto, resource.proto and common.proto in opentelemetry-proto.
 */
import { delimitedField, fixed32Field, fixed64Field, varintField } from '@hypersync/network/protobuf';

/** OTLP's `SPAN_KIND_SERVER`. */
export const SERVER_KIND = 2;
/** OTLP's `STATUS_CODE_ERROR`. */
export const ERROR_STATUS = 2;

export interface Attribute {
  readonly key: string;
  readonly value: { readonly stringValue: string } | { readonly intValue: string };
}

export interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly traceState?: string;
  readonly parentSpanId?: string;
  readonly flags: number;
  readonly name: string;
  readonly kind: typeof SERVER_KIND;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly attributes: readonly Attribute[];
  readonly status: { readonly code?: typeof ERROR_STATUS; readonly message?: string };
}

/** Spans, and the attributes of the resource that produced them. */
export interface SpanBatch {
  readonly resource: readonly Attribute[];
  readonly spans: readonly Span[];
}

const SCOPE = 'hypersync';

// The field numbers of opentelemetry-proto, by message.
const EXPORT_REQUEST = { resourceSpans: 1 } as const;
const RESOURCE_SPANS = { resource: 1, scopeSpans: 2 } as const;
const RESOURCE = { attributes: 1 } as const;
const SCOPE_SPANS = { scope: 1, spans: 2 } as const;
const INSTRUMENTATION_SCOPE = { name: 1 } as const;
const SPAN = {
  traceId: 1,
  spanId: 2,
  traceState: 3,
  parentSpanId: 4,
  name: 5,
  kind: 6,
  startTimeUnixNano: 7,
  endTimeUnixNano: 8,
  attributes: 9,
  status: 15,
  flags: 16,
} as const;
const STATUS = { message: 2, code: 3 } as const;
const KEY_VALUE = { key: 1, value: 2 } as const;
const ANY_VALUE = { stringValue: 1, intValue: 3 } as const;

/** Encodes a batch as an `ExportTraceServiceRequest` in JSON. */
export function encodeJson({ resource: attributes, spans }: SpanBatch): Buffer {
  const scopeSpans = [{ scope: { name: SCOPE }, spans }];
  return Buffer.from(JSON.stringify({ resourceSpans: [{ resource: { attributes }, scopeSpans }] }));
}

/** Encodes a batch as an `ExportTraceServiceRequest` in protobuf. */
export function encodeProtobuf({ resource, spans }: SpanBatch): Buffer {
  const attributes = resource.map((attribute) => delimitedField(RESOURCE.attributes, attributeFields(attribute)));
  const scopeSpans = [
    delimitedField(SCOPE_SPANS.scope, [text(INSTRUMENTATION_SCOPE.name, SCOPE)]),
    ...spans.map((span) => delimitedField(SCOPE_SPANS.spans, spanFields(span))),
  ];
  return delimitedField(EXPORT_REQUEST.resourceSpans, [
    delimitedField(RESOURCE_SPANS.resource, attributes),
    delimitedField(RESOURCE_SPANS.scopeSpans, scopeSpans),
  ]);
}

function spanFields(span: Span): readonly Buffer[] {
  return [
    id(SPAN.traceId, span.traceId),
    id(SPAN.spanId, span.spanId),
    text(SPAN.traceState, span.traceState),
    id(SPAN.parentSpanId, span.parentSpanId),
    text(SPAN.name, span.name),
    varintField(SPAN.kind, span.kind),
    fixed64Field(SPAN.startTimeUnixNano, BigInt(span.startTimeUnixNano)),
    fixed64Field(SPAN.endTimeUnixNano, BigInt(span.endTimeUnixNano)),
    ...span.attributes.map((attribute) => delimitedField(SPAN.attributes, attributeFields(attribute))),
    delimitedField(SPAN.status, [
      text(STATUS.message, span.status.message),
      varintField(STATUS.code, span.status.code ?? 0),
    ]),
    fixed32Field(SPAN.flags, span.flags),
  ];
}

function attributeFields({ key, value }: Attribute): readonly Buffer[] {
  const field =
    'stringValue' in value
      ? text(ANY_VALUE.stringValue, value.stringValue)
      : varintField(ANY_VALUE.intValue, Number(value.intValue));
  return [text(KEY_VALUE.key, key), delimitedField(KEY_VALUE.value, [field])];
}

const text = (field: number, value = ''): Buffer => delimitedField(field, [Buffer.from(value)]);
const id = (field: number, hex = ''): Buffer => delimitedField(field, [Buffer.from(hex, 'hex')]);
