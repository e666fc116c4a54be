import type { Descriptor } from '@hypersync/interface';
import type { ValidateFunction } from 'ajv';

export declare const DESCRIPTOR_VALIDATORS: Readonly<Record<'descriptor', ValidateFunction<Descriptor>>>;
