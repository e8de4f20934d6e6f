import { readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { type Document, isMap, isNode, isScalar, LineCounter, parseDocument } from 'yaml';
import * as z from 'zod';
import {
  encodingFault,
  homePath,
  isStoreAddress,
  jsonFault,
  nearestWord,
  plainLines,
  StrongroomError,
  savedText,
  schemaFault,
  spacingFault,
} from '../../lib/index.ts';
import { type NodeConfig, nodeConfigSchema } from './schema.ts';

const CONFIG_BYTES_MAX = 1024 * 1024;

/**
 * Reads one node's configuration from a YAML or JSON file. Relative paths in it start at the file's own folder, and
 * "~/" is the home folder.
 *
 * @throws StrongroomError `config.unreadable`, `config.invalid`
 */
export function readNodeConfig(file: string): NodeConfig {
  const config = parseNodeConfig(readText(file), file);
  const folder = dirname(resolve(file));
  const absolute = (path: string) => resolve(folder, homePath(path, folder));
  return {
    ...config,
    dataDir: absolute(config.dataDir),
    ...(config.sidecarDir === undefined ? {} : { sidecarDir: absolute(config.sidecarDir) }),
    api: apiWith(config.api, absolute),
    ...(config.join === undefined
      ? {}
      : {
          join: {
            ...config.join,
            tokenFile: absolute(config.join.tokenFile),
            ...(config.join.keyFile === undefined
              ? {}
              : { keyFile: absolute(config.join.keyFile) }),
            ...(config.join.caFile === undefined ? {} : { caFile: absolute(config.join.caFile) }),
          },
        }),
    ...(config.profile === undefined
      ? {}
      : {
          profile: { ...config.profile, auditFolders: config.profile.auditFolders.map(absolute) },
        }),
    seal: {
      slots: config.seal.slots.map((slot) =>
        slot.kind === 'pkcs11' && slot.pinFile !== undefined
          ? { ...slot, pinFile: absolute(slot.pinFile) }
          : slot.kind === 'dev' && slot.path !== undefined
            ? { ...slot, path: absolute(slot.path) }
            : slot,
      ),
    },
    hsms: hsmsWith(config.hsms, absolute),
    ...(config.tracing === undefined ? {} : { tracing: receiverWith(config.tracing, absolute) }),
    emergency: {
      webhooks: config.emergency.webhooks.map((webhook) => receiverWith(webhook, absolute)),
    },
    changes: {
      webhooks: config.changes.webhooks.map((webhook) => receiverWith(webhook, absolute)),
    },
    inventory: {
      webhooks: config.inventory.webhooks.map((webhook) => receiverWith(webhook, absolute)),
    },
    audit: {
      ...(config.audit.devices && {
        devices: { folders: config.audit.devices.folders.map(absolute) },
      }),
      files: config.audit.files.map((one) => ({ ...one, path: absolute(one.path) })),
      targets: config.audit.targets.map((target) => ({
        ...receiverWith(target, absolute),
        ...bucketWith(target, absolute),
      })),
    },
    ...(config.backups === undefined ? {} : { backups: backupsWith(config.backups, absolute) }),
    rotation: {
      ...config.rotation,
      programs: config.rotation.programs.map((program) => ({
        ...program,
        path: absolute(program.path),
      })),
    },
    plugins: {
      ...config.plugins,
      ...(config.plugins.folder === undefined ? {} : { folder: absolute(config.plugins.folder) }),
      readable: config.plugins.readable.map(absolute),
    },
    log: {
      ...config.log,
      ...(config.log.file === undefined ? {} : { file: absolute(config.log.file) }),
    },
  };
}

/** Reads the HSMs of a machine without a node, from a file that needs only `hsms`. */
export function readHsmsConfig(file: string): NodeConfig['hsms'] {
  const { hsms } = parseWith(
    z.object({ hsms: nodeConfigSchema.shape.hsms.unwrap() }),
    readText(file),
    file,
  );
  const folder = dirname(resolve(file));
  return hsmsWith(hsms, (path) => resolve(folder, homePath(path, folder)));
}

/** Whether a file has nothing but `hsms`, so that it is not meant for a node. */
export function hasOnlyHsms(file: string): boolean {
  const hsmsAlone = z.strictObject({ hsms: z.array(z.unknown()) });
  return hsmsAlone.safeParse(parseDocument(readText(file)).toJSON()).success;
}

function hsmsWith(
  hsms: NodeConfig['hsms'],
  absolute: (path: string) => string,
): NodeConfig['hsms'] {
  return hsms.map(({ pinFile, ...hsm }) =>
    pinFile === undefined ? hsm : { ...hsm, pinFile: absolute(pinFile) },
  );
}

function apiWith(api: NodeConfig['api'], absolute: (path: string) => string): NodeConfig['api'] {
  const { tls, clientCaFile } = api;
  return {
    ...api,
    ...(tls === undefined
      ? {}
      : {
          tls: {
            certificateFile: absolute(tls.certificateFile),
            keyFile: absolute(tls.keyFile),
          },
        }),
    ...(clientCaFile === undefined ? {} : { clientCaFile: absolute(clientCaFile) }),
  };
}

type Backups = NonNullable<NodeConfig['backups']>;

function backupsWith(backups: Backups, absolute: (path: string) => string): Backups {
  const { to, proofDir } = backups;
  return {
    ...backups,
    ...bucketWith(backups, absolute),
    // The address of a bucket is not a path.
    to: isStoreAddress(to) ? to : absolute(to),
    ...(proofDir === undefined ? {} : { proofDir: absolute(proofDir) }),
  };
}

type Bucket = Pick<Backups, 's3' | 'gcs' | 'azure'>;

function bucketWith({ s3, gcs, azure }: Bucket, absolute: (path: string) => string): Bucket {
  const filesOf = (store: {
    readonly credentialsFile?: string | undefined;
    readonly caFile?: string | undefined;
  }) => {
    const { credentialsFile, caFile } = store;
    return {
      ...(credentialsFile === undefined ? {} : { credentialsFile: absolute(credentialsFile) }),
      ...(caFile === undefined ? {} : { caFile: absolute(caFile) }),
    };
  };
  return {
    ...(s3 === undefined ? {} : { s3: { ...s3, ...filesOf(s3) } }),
    ...(gcs === undefined ? {} : { gcs: { ...gcs, ...filesOf(gcs) } }),
    ...(azure === undefined ? {} : { azure: { ...azure, ...filesOf(azure) } }),
  };
}

/**
 * Checks a configuration's text (JSON is YAML, too) without reading the disk.
 *
 * @param source its name in errors.
 * @throws StrongroomError `config.invalid`, which names every wrong field and the nearest valid name.
 */
export function parseNodeConfig(text: string, source: string): NodeConfig {
  if (/^\s*(?:listener|storage|backend)\s+"\w+"\s*\{/m.test(text)) {
    throw new StrongroomError(
      'config.invalid',
      `Cannot use configuration ${source}: it is written for Vault (HCL), and this one is YAML or JSON with other fields; "strongroom vault server -config=${source}" accepts it unchanged`,
    );
  }
  return parseWith(nodeConfigSchema, text, source);
}

function parseWith<Config>(schema: z.ZodType<Config>, text: string, source: string): Config {
  const { raw, locationOf } = parseYaml(text, source);
  const result = schema.safeParse(raw);
  if (result.success) return result.data;
  const problems = result.error.issues.flatMap((issue) => explain(issue, raw, locationOf));
  throw new StrongroomError(
    'config.invalid',
    `Cannot use configuration ${source}: ${problems.join('; ')}${spacingHint(text)}`,
    { details: { problems: problems.length } },
  );
}

function readText(file: string): string {
  try {
    const { size } = statSync(file);
    if (size > CONFIG_BYTES_MAX) {
      throw new StrongroomError(
        'config.invalid',
        `Cannot use configuration ${file}: it has ${size} bytes, at most ${CONFIG_BYTES_MAX} are read`,
      );
    }
    const bytes = readFileSync(file);
    const text = savedText(bytes);
    if (text !== undefined) return plainLines(text);
    // With the wrong encoding, paths would be wrong, and folders would be created under wrong names.
    throw new StrongroomError(
      'config.invalid',
      `Cannot use configuration ${file}: ${encodingFault(bytes)}`,
    );
  } catch (error) {
    if (error instanceof StrongroomError) throw error;
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown error';
    throw new StrongroomError(
      'config.unreadable',
      `Cannot read configuration ${file}: ${code}; name a file that this user may read`,
      { cause: error },
    );
  }
}

/** The position of a field, or of its value, in the file: " (line 3, column 5)"; empty if it is not there. */
type PositionOf = (path: readonly PropertyKey[], what: 'key' | 'value') => string;

function parseYaml(
  text: string,
  source: string,
): { readonly raw: unknown; readonly locationOf: PositionOf } {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, logLevel: 'error' });
  const [first] = document.errors;
  const at = first?.linePos?.[0];
  const where = at === undefined ? '' : ` at line ${at.line}, column ${at.col}`;
  // Reports only the position, because the parser's own message quotes the line, which might hold a misplaced secret.
  if (first !== undefined) throw notYaml(source, `${where} (${first.code})${spacingHint(text)}`);
  const locationOf: PositionOf = (path, what) => {
    const offset = offsetOf(document, path, what);
    if (offset === undefined) return '';
    const { line, col } = lines.linePos(offset);
    return ` (line ${line}, column ${col})`;
  };
  try {
    return { raw: document.toJS({ maxAliasCount: 0 }), locationOf };
  } catch {
    throw notYaml(source, '');
  }
}

function spacingHint(text: string): string {
  // JSON may be indented with tabs.
  const fault = jsonFault(text) && spacingFault(text);
  return fault ? `; ${fault}` : '';
}

function notYaml(source: string, where: string): StrongroomError {
  return new StrongroomError(
    'config.invalid',
    `Cannot use configuration ${source}: it is not valid YAML or JSON${where}`,
  );
}

function offsetOf(
  document: Document,
  path: readonly PropertyKey[],
  what: 'key' | 'value',
): number | undefined {
  if (what === 'value') {
    const node = document.getIn(path, true);
    return isNode(node) ? node.range?.[0] : undefined;
  }
  const parent = document.getIn(path.slice(0, -1), true);
  const pairs = isMap(parent) ? parent.items : [];
  const key = pairs.find((pair) => isScalar(pair.key) && pair.key.value === path.at(-1))?.key;
  return isNode(key) ? key.range?.[0] : undefined;
}

function explain(issue: z.core.$ZodIssue, raw: unknown, locationOf: PositionOf): string[] {
  const field = issue.path.map(String).join('.');
  const at = (key: string) => (field === '' ? key : `${field}.${key}`);
  if (issue.code === 'unrecognized_keys') {
    const known = knownKeys(nodeConfigSchema, issue.path, raw);
    return issue.keys.map((key) => {
      const nearest = nearestWord(key, known);
      const help =
        nearest === undefined ? `known here: ${known.join(', ')}` : `did you mean "${nearest}"?`;
      const where = locationOf([...issue.path, key], 'key');
      return `"${at(key)}" is unknown, ${help}${where}`;
    });
  }
  const message = schemaFault(issue.message);
  return [
    field === '' ? `it ${message}` : `"${field}" ${message}${locationOf(issue.path, 'value')}`,
  ];
}

/** The field names that the schema allows at a path of the document. */
function knownKeys(schema: z.core.$ZodType, path: readonly PropertyKey[], raw: unknown): string[] {
  let at: unknown = schema;
  let value = raw;
  for (const step of [...path, undefined]) {
    at = unwrap(at, value);
    if (step === undefined) break;
    if (at instanceof z.ZodObject) at = at.shape[String(step)];
    else if (at instanceof z.ZodArray) at = at.element;
    else return [];
    value = (value as Record<PropertyKey, unknown> | undefined)?.[step];
  }
  return at instanceof z.ZodObject ? Object.keys(at.shape) : [];
}

function unwrap(schema: unknown, value: unknown): unknown {
  let at = schema;
  while (at instanceof z.ZodOptional || at instanceof z.ZodDefault || at instanceof z.ZodPrefault) {
    at = at.unwrap();
  }
  if (at instanceof z.ZodPipe) return at.in;
  if (!(at instanceof z.ZodDiscriminatedUnion)) return at;
  const kind = (value as { readonly kind?: unknown } | undefined)?.kind;
  return at.options.find(
    (option) =>
      option instanceof z.ZodObject &&
      option.shape['kind'] instanceof z.ZodLiteral &&
      option.shape['kind'].value === kind,
  );
}

interface ReceiverFiles {
  readonly caFile?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly signingKeyFile?: string;
}

/** Makes the paths of a webhook, an audit target or a collector of traces absolute. */
function receiverWith<Receiver extends ReceiverFiles>(
  receiver: Receiver,
  absolute: (path: string) => string,
): Receiver {
  const { caFile, tokenFile, signingKeyFile } = receiver;
  return {
    ...receiver,
    ...(signingKeyFile === undefined ? {} : { signingKeyFile: absolute(signingKeyFile) }),
    ...(caFile === undefined ? {} : { caFile: absolute(caFile) }),
    ...(tokenFile === undefined ? {} : { tokenFile: absolute(tokenFile) }),
  };
}
