import * as z from 'zod';
import { name, path } from './fields.ts';

/** The name of an environment variable. Both cases are allowed, as in Luna's ChrystokiConfigurationPath. */
const variable = z.string().regex(/^[A-Za-z_][A-Za-z0-9_]*$/, 'must be the name of a variable');

const timeout = z.int().min(100).max(900_000).exactOptional();

/** How a node reaches one token, and where it gets the PIN. */
export const tokenFields = {
  module: path.describe('The PKCS#11 module, a shared library'),
  token: z.string().min(1).max(32).describe("The token's label"),
  serial: z.string().min(1).max(16).optional(),
  pinFile: path.optional(),
  pinFd: z.int().min(3).max(1023).optional(),
  pinPrompt: z.literal(true).optional(),
  environment: z.record(variable, z.string().max(4096)).optional(),
  passEnvironment: z.array(variable).max(64).optional(),
  libraryParameters: z.string().min(1).max(4096).optional(),
  timeouts: z
    .strictObject({ openMs: timeout, loginMs: timeout, generateMs: timeout, callMs: timeout })
    .optional(),
} as const;

interface PinFrom {
  readonly pinFile?: string | undefined;
  readonly pinFd?: number | undefined;
  readonly pinPrompt?: true | undefined;
}

export const hasOnePinSource = (token: PinFrom): boolean =>
  [token.pinFile, token.pinFd, token.pinPrompt].filter((from) => from !== undefined).length === 1;
export const ONE_PIN_SOURCE = 'needs exactly one of pinFile, pinFd and pinPrompt';

/** An HSM whose keys the vault may use. Never set by the API, because a module is code that runs as this service. */
export const hsm = z.strictObject({ name, ...tokenFields }).refine(hasOnePinSource, ONE_PIN_SOURCE);
export type HsmConfig = z.output<typeof hsm>;
