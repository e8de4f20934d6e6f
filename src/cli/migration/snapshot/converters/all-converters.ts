import type { Converter } from '../converter.ts';

/** The converters of secrets engines, by the old vault's name of the type. Other engines are left out. */
export const engineConverters: Readonly<Record<string, Converter>> = {};

/** The converters of auth methods, by type. */
export const methodConverters: Readonly<Record<string, Converter>> = {};

/** The converter of the built-in mount "identity", with second factors and OIDC. It runs before all others. */
export const identityConverter: Converter | undefined = undefined;
