import * as z from 'zod';
import { isLoopback } from '../../lib/index.ts';
import { bucketFields } from './bucket-schema.ts';
import { name, path } from './fields.ts';

const schemes = {
  socket: ['tcp:', 'tls:', 'unix:'],
  syslog: ['tcp:', 'tls:', 'unix:'],
  http: ['http:', 'https:'],
  stdout: ['stdout:'],
  bucket: ['s3:', 'gs:', 'az:'],
} as const;
/** The field with the settings of a store, by the scheme of its addresses. */
const stores = { 's3:': 's3', 'gs:': 'gcs', 'az:': 'azure' } as const;

/** A receiver to which audit records are forwarded. */
export const auditTarget = z
  .strictObject({
    name,
    kind: z.enum(['socket', 'syslog', 'http', 'stdout', 'bucket']),
    to: z.url().max(2048).default('stdout:'),
    file: name.optional(),
    caFile: path.optional(),
    tokenFile: path.optional(),
    tokenScheme: z
      .string()
      .regex(/^[A-Za-z][A-Za-z0-9-]{0,31}$/, 'must be a word, such as Splunk')
      .default('Bearer'),
    recordBytesMax: z
      .int()
      .min(1024)
      .max(1024 * 1024)
      .optional(),
    insecurePlaintext: z.boolean().default(false),
    everyMs: z.int().min(200).max(3_600_000).optional(),
    ...bucketFields,
  })
  .superRefine((target, context) => {
    const { kind, to, caFile, tokenFile, everyMs, insecurePlaintext } = target;
    const issue = (at: string, message: string) =>
      context.addIssue({ code: 'custom', path: [at], message });
    const { protocol, hostname, port, username, password } = new URL(to);
    const fitting: readonly string[] = schemes[kind];
    if (!fitting.includes(protocol))
      return issue(
        'to',
        `must begin with ${fitting.map((one) => (one === 'stdout:' ? one : `${one}//`)).join(' or ')}`,
      );
    if (username !== '' || password !== '')
      issue('to', 'contains credentials: use tokenFile instead');
    if ((protocol === 'tcp:' || protocol === 'tls:') && port === '') issue('to', 'needs a port');
    if (tokenFile !== undefined && kind !== 'http') issue('tokenFile', 'is only for http');
    if (everyMs !== undefined && kind !== 'bucket') issue('everyMs', 'is only for a bucket');
    if (caFile !== undefined && kind === 'bucket') issue('caFile', 'belongs in s3, gcs or azure');
    for (const [scheme, field] of Object.entries(stores))
      if (target[field] !== undefined && protocol !== scheme)
        issue(field, `is only for addresses that begin with ${scheme}//`);
    const isPlain = protocol === 'tcp:' || protocol === 'http:';
    if (isPlain && !insecurePlaintext && !isLoopback(hostname))
      issue(
        'to',
        'would send plaintext to another machine: use tls or https, or set insecurePlaintext',
      );
  });
