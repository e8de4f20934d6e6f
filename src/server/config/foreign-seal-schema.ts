import { parse } from 'yaml';
import * as z from 'zod';
import { StrongroomError, schemaFault } from '../../lib/index.ts';
import { path } from './fields.ts';
import { hasOnePinSource, ONE_PIN_SOURCE, tokenFields } from './hsm-schema.ts';
import { kmsSlots } from './kms-schema.ts';

const [aws, google, azure] = kmsSlots;

/** The auto-unseal key of a Vault or OpenBao whose snapshot is imported. It is written like a seal slot. */
const foreignSeal = z.discriminatedUnion('kind', [
  aws.omit({ name: true }),
  google.omit({ name: true }),
  azure.omit({ name: true }),
  z
    .strictObject({
      kind: z.literal('pkcs11'),
      ...tokenFields,
      key: z.string().min(1).max(256),
      mechanism: z.enum(['aes-gcm', 'rsa-oaep-sha256', 'rsa-oaep-sha1']).default('aes-gcm'),
    })
    .refine(hasOnePinSource, ONE_PIN_SOURCE),
  z.strictObject({ kind: z.literal('static'), keyFile: path }),
]);

export type ForeignSealConfig = z.output<typeof foreignSeal>;

/** Parses YAML or JSON. @throws StrongroomError `config.invalid` */
export function parseForeignSeal(text: string, file: string): ForeignSealConfig {
  let faults = ['it is not YAML'];
  try {
    const result = foreignSeal.safeParse(parse(text, { logLevel: 'error' }));
    if (result.success) return result.data;
    faults = result.error.issues.map((one) => `${one.path.join('.')} ${schemaFault(one.message)}`);
  } catch {
    // The parser's message would quote the file, which may be a key that was named by mistake.
  }
  throw new StrongroomError('config.invalid', `Cannot use ${file}: ${faults.join('; ').trim()}`);
}
