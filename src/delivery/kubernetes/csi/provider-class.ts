import { parseDocument } from 'yaml';
import { z } from 'zod';
import { keepNumberTexts } from '../../../formats/yaml/index.ts';
import { isTrue, StrongroomError, schemaFault } from '../../../lib/index.ts';

const flag = z
  .union([z.boolean(), z.string()])
  .transform((value) => isTrue(String(value)))
  .default(false);
const mode = z
  .union([z.number().int(), z.string().regex(/^(?:0o)?[0-7]{1,4}$/, 'is not a file mode')])
  .transform((value) =>
    typeof value === 'string' ? Number.parseInt(value.replace('o', ''), 8) : value,
  )
  .refine((value) => value >= 0 && value <= 0o777, 'is not a file mode');

const fileName = z
  .string()
  .min(1)
  .max(1024)
  .refine(
    (name) => !name.startsWith('/') && !name.split('/').includes('..'),
    'is not a file name within the volume',
  );

const objectSchema = z.object({
  objectName: fileName,
  secretPath: z.string().min(1).max(4096),
  /** The field to write. If it is missing, the file contains the whole response as JSON. */
  secretKey: z.string().default(''),
  method: z.enum(['GET', 'POST', 'PUT', 'get', 'post', 'put', '']).default('GET'),
  secretArgs: z.record(z.string(), z.unknown()).nullish(),
  filePermission: mode.optional(),
  encoding: z.enum(['utf-8', 'base64', 'hex', '']).default('utf-8'),
});

/** One file of a volume. */
export type MountedObject = z.infer<typeof objectSchema>;

const OBJECTS_MAX = 256;
const POD = 'csi.storage.k8s.io/';

const attributesSchema = z.object({
  roleName: z.string().default(''),
  vaultAddress: z.string().default(''),
  vaultNamespace: z.string().default(''),
  vaultAuthMountPath: z.string().default(''),
  /** The auth mount's path, under the name that older classes use. */
  vaultKubernetesMountPath: z.string().default(''),
  vaultCACertPath: z.string().default(''),
  vaultTLSServerName: z.string().default(''),
  vaultSkipTLSVerify: flag,
  audience: z.string().default(''),
  objects: z.string().default(''),
  [`${POD}pod.name`]: z.string().min(1),
  [`${POD}pod.namespace`]: z.string().min(1),
  [`${POD}pod.uid`]: z.string().min(1),
  [`${POD}serviceAccount.name`]: z.string().min(1),
  [`${POD}serviceAccount.tokens`]: z.string().default(''),
});

export interface MountedPod {
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
  readonly serviceAccount: string;
}

/** The settings of a SecretProviderClass, and the pod that uses it. */
export interface ProviderClass {
  readonly role: string;
  readonly address: string;
  readonly namespace: string;
  readonly authMount: string;
  readonly caFile: string;
  readonly serverName: string;
  readonly skipsVerification: boolean;
  readonly audience: string;
  readonly objects: readonly MountedObject[];
  readonly pod: MountedPod;
  /** The pod's token, which the kubelet creates if the driver is configured to request it. */
  readonly token: string | undefined;
}

/** @throws StrongroomError `config.invalid`, with a message for the author of the class. */
export function readProviderClass(attributes: string): ProviderClass {
  const read = checked(attributesSchema, jsonIn(attributes), '');
  const text = (name: keyof typeof read) => String(read[name] ?? '');
  const { vaultAuthMountPath, vaultKubernetesMountPath, audience } = read;
  return {
    role: read.roleName,
    address: read.vaultAddress,
    namespace: read.vaultNamespace,
    authMount: vaultAuthMountPath || vaultKubernetesMountPath || 'kubernetes',
    caFile: read.vaultCACertPath,
    serverName: read.vaultTLSServerName,
    skipsVerification: read.vaultSkipTLSVerify,
    audience,
    objects: objectsIn(read.objects),
    pod: {
      name: text(`${POD}pod.name`),
      namespace: text(`${POD}pod.namespace`),
      uid: text(`${POD}pod.uid`),
      serviceAccount: text(`${POD}serviceAccount.name`),
    },
    token: tokenIn(text(`${POD}serviceAccount.tokens`), audience),
  };
}

/** Reads the objects, which are YAML in a text of the class. */
function objectsIn(text: string): readonly MountedObject[] {
  let found: unknown;
  try {
    const document = parseDocument(text);
    if (document.errors[0] !== undefined) throw document.errors[0];
    keepNumberTexts(document);
    found = document.toJS({ maxAliasCount: 0 });
  } catch (error) {
    throw invalid(`"objects" is not valid YAML: ${(error as Error).message.split('\n')[0]}`);
  }
  const objects = checked(z.array(objectSchema).min(1).max(OBJECTS_MAX), found, 'objects');
  const names = new Set(objects.map(({ objectName }) => objectName));
  if (names.size < objects.length) throw invalid('two objects have the same "objectName"');
  return objects;
}

/** Finds a token by audience: `{"vault": {"token": "..."}}`. */
function tokenIn(text: string, audience: string): string | undefined {
  if (text === '') return undefined;
  const tokens = jsonIn(text) as Readonly<Record<string, { readonly token?: unknown }>>;
  const token = tokens[audience]?.token;
  return typeof token === 'string' ? token : undefined;
}

function jsonIn(text: string): object {
  try {
    const found: unknown = JSON.parse(text);
    if (typeof found === 'object' && found !== null) return found;
  } catch {
    // Invalid JSON is reported below without the text, because it contains a token.
  }
  throw invalid('the driver has sent attributes that are not valid JSON');
}

function checked<T>(schema: z.ZodType<T>, value: unknown, source: string): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const at = [source, ...(issue?.path ?? [])].filter((key) => key !== '').join('.');
  throw invalid(`"${at}" ${schemaFault(issue?.message ?? '')}`);
}

function invalid(why: string): StrongroomError {
  return new StrongroomError('config.invalid', `Cannot mount the secrets: ${why}`);
}
